import type { StateMachine } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { onTestFinished } from 'vitest'
import {
  type ClusterOptions,
  type MemberOptions,
  type RunningMember,
  startMember,
} from '../src/index.ts'

export const COMMAND: Uint8Array = Uint8Array.of(1)

function counter(): StateMachine<number> {
  let count = 0
  return {
    durableIndex: 0,
    apply: (commands) => commands.map(() => (count += 1)),
    async *snapshot() {
      yield Uint8Array.of(count)
    },
    async restore(chunks) {
      for await (const [byte = 0] of chunks) count = byte
    },
  }
}

/** Starts a member, which ends with the test. */
export function start(options: Partial<MemberOptions<number>>): Promise<RunningMember<number>> {
  const ended = new AbortController()
  const starting = startMember({
    stateMachine: counter(),
    ...(options.location === undefined ? { storage: memoryStorage() } : {}),
    tickMs: 15,
    signal: ended.signal,
    log() {},
    ...options,
  })
  const started = starting.catch(() => null)
  onTestFinished(async () => {
    ended.abort()
    await (await started)?.close()
  })
  return starting
}

/** Starts a member that must wait, and resolves when it has logged this reason. */
export function waitsFor(reason: RegExp, options: ClusterOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    const log: ClusterOptions['log'] = ({ type, message }) => {
      if (type === 'waiting' && reason.test(message)) resolve()
    }
    start({ ...options, log }).then(() => reject(new Error('the member has started')), reject)
  })
}
