/** `coracle lock`. */
import { once } from 'node:events'
import { isatty } from 'node:tty'
import { coordination, type Grant } from '@coracle/coordination'
import { stopSignal } from '../command-line/stop-signal.ts'
import { UsageError } from '../command-line/usage.ts'
import { exitCodeOf, startChild } from './child.ts'
import type { ClientCommand } from './client-command.ts'
import { whole } from './flags.ts'
import { rangeLines } from './get.ts'
import { print, warn } from './output.ts'

/** From SIGTERM to SIGKILL, for a program whose lock is lost. */
const GRACE_MS = 5_000
const PASSED_ON = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

export const lock: ClientCommand<{ readonly ttl: number }> = {
  operands: '<name> [program...]',
  description: `Waits for the lock, and holds it until Ctrl-C or while the program runs. Put -- before a program with flags.
It gets the fencing token as ETCD_LOCK_REV, and is terminated if the lock is lost.`,
  formats: ['json', 'fields'],
  options: [whole('ttl', 'seconds until the lock of a dead holder is free').default(10)],
  async run({ etcd, flags, operands: [path = '', ...program] }) {
    const prefix = path.slice(0, path.lastIndexOf('/') + 1)
    if (prefix === path) throw new UsageError('the name of a lock must not be empty or end with /')
    if (flags.ttl === 0) throw new UsageError('--ttl must be at least 1')
    const locks = coordination(etcd, {
      prefix,
      ttl: flags.ttl,
      onError: ({ message }) => warn(message),
    })
    const stop = stopSignal()
    try {
      return await locks.lock(path.slice(prefix.length), { signal: stop }, async (grant) => {
        if (program.length > 0) return runUnder(grant, program)
        const ended = Promise.race([once(stop, 'abort'), once(grant.signal, 'abort')])
        const own = await etcd.raw.call('etcdserverpb.KV/Range', { key: Buffer.from(grant.key) })
        await print(rangeLines(own, flags))
        await ended
        return 0
      })
    } catch (error) {
      if (error !== stop.reason) throw error
      return exitCodeOf(error as NodeJS.Signals)
    }
  },
}

/** The lock is held until the program has exited, also after a signal. */
function runUnder({ key, token, signal }: Grant, program: readonly string[]): Promise<number> {
  const child = startChild(program, { ETCD_LOCK_KEY: key, ETCD_LOCK_REV: String(token) })
  // A terminal sends Ctrl-C to the program itself, and many take a second one for "quit without cleaning up".
  const isOnTerminal = [0, 1, 2].some((fd) => isatty(fd))
  for (const name of PASSED_ON)
    if (name !== 'SIGINT' || !isOnTerminal) process.on(name, () => child.kill(name))
  signal.addEventListener('abort', () => {
    child.kill('SIGTERM')
    setTimeout(() => child.kill('SIGKILL'), GRACE_MS).unref()
  })
  return child.exitCode
}
