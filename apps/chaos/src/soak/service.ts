/**
 * An application whose resource usage the soak test measures. It either connects to a server or
 * embeds a member. It reads one command per line, and logs `done` after startup and after each
 * command.
 */
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { type EmbeddedOptions, startEmbedded } from '@coracle/embedded'
import { connect, ROOT, TIMEOUT_MS } from './access.ts'
import { retry } from './retry.ts'
import { CHEAP_RESOURCES, type Cycles, WORKLOADS } from './workloads.ts'

export interface ServiceConfig {
  readonly directory: string
  /**
   * The member URL that each workload connects to, or null if another process runs that workload.
   */
  readonly urls: readonly (string | null)[]
  readonly embedded?: EmbeddedOptions
}

interface Batch {
  readonly type: 'cycles'
  readonly first: number
  readonly count: number
  readonly isLight: boolean
}

export type Command = Batch | { readonly type: 'backup' }

const { directory, urls, embedded } = JSON.parse(process.argv[2] ?? '') as ServiceConfig
const server = embedded && (await startEmbedded(embedded))
let cycles: Cycles | undefined

log('done')
for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line) as Command
  await (command.type === 'cycles' ? runCycles(command) : streamBackup())
  log('done')
}
process.exit(0)

async function runCycles({ first, count, isLight }: Batch): Promise<void> {
  // Open lazily, after the driver has enabled authentication.
  cycles ??= openWorkloads()
  const chosen = Object.entries(cycles).filter(([name]) => !isLight || CHEAP_RESOURCES.has(name))
  const running = chosen.flatMap(([name, cycle]) =>
    Array.from({ length: count }, (_, index) =>
      retry(
        `cycle ${name}`,
        () => withTimeout((signal) => cycle(first + index, signal)),
        (error) => log('retry', `${name}: ${String(error)}`),
      ),
    ),
  )
  await Promise.all(running)
}

function openWorkloads(): Cycles {
  const entries = WORKLOADS.flatMap((workload, index) => {
    const url = urls[index]
    if (!url) return []
    const etcd = server?.connect({ user: ROOT }) ?? connect(url, directory)
    const onError = (error: unknown): void => log('background error', String(error))
    return Object.entries(workload({ etcd, url, directory, onError }))
  })
  return Object.fromEntries(entries)
}

/**
 * Avoids `AbortSignal.timeout`, whose timer stays active after the operation completes and would
 * look like a leak.
 */
async function withTimeout(cycle: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
  const timeout = new AbortController()
  const timer = setTimeout(() => timeout.abort(), TIMEOUT_MS)
  try {
    await cycle(timeout.signal)
    timeout.signal.throwIfAborted()
  } catch (error) {
    timeout.abort()
    throw error
  } finally {
    clearTimeout(timer)
  }
}

async function streamBackup(): Promise<void> {
  if (server)
    await retry('stream a backup', () => finished(Readable.from(server.member.backup()).resume()))
}

function log(msg: string, error?: string): void {
  console.error(JSON.stringify({ msg, error }))
}
