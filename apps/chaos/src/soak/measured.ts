/** Runs a long-lived process and samples its resource usage. */
import { EventEmitter, once } from 'node:events'
import { appendFileSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Child, describeExit } from '@coracle/tooling-processes'
import { type HeapSnapshot, summarizeHeap } from './heap.ts'
import { retry, STALL_LIMIT_MS } from './retry.ts'
import type { Command } from './service.ts'

interface MeasuredOptions {
  readonly name: string
  /** Output directory for the log and the latest heap snapshot. */
  readonly directory: string
  /** The script and its arguments. */
  readonly args: readonly string[]
  /** The directories whose size is measured, by label. */
  readonly disks?: Readonly<Record<string, string>>
}

export class MeasuredProcess<Request = Command> implements AsyncDisposable {
  readonly name: string
  readonly #disks: Readonly<Record<string, string>>
  readonly #snapshot: string
  readonly #child: Child
  readonly #events = new EventEmitter()

  constructor({ name, directory, args, disks = {} }: MeasuredOptions) {
    this.name = name
    this.#disks = disks
    this.#snapshot = join(directory, `${name}.heapsnapshot`)
    const probe = new URL('soak-probe.js', import.meta.url)
    probe.searchParams.set('file', this.#snapshot)
    this.#child = new Child([process.execPath, `--import=${probe.href}`, ...args], {
      onLine: ({ msg, text }) => {
        if (msg === 'done') this.#events.emit('done')
        else appendFileSync(join(directory, `${name}.log`), `${text}\n`)
      },
    })
  }

  /** Rejects when the process exits. */
  async failure(): Promise<never> {
    const exit = await this.#child.exited
    throw new Error(`${this.name} exited: ${describeExit(exit)}\n${this.#child.output}`)
  }

  /** Waits until a service has started, or has completed its command. */
  async done(): Promise<void> {
    await once(this.#events, 'done', { signal: AbortSignal.timeout(STALL_LIMIT_MS) }).catch(
      (cause: unknown) => {
        throw new Error(`${this.name} makes no progress:\n${this.#child.output}`, { cause })
      },
    )
  }

  run(command: Request): Promise<void> {
    this.#child.enter(JSON.stringify(command))
    return this.done()
  }

  /** The CPU time of all threads so far. Linux counts it in hundredths of a second. */
  cpuMs(): number {
    const fields = readFileSync(`/proc/${this.#child.pid}/stat`, 'utf8').split(') ')[1]?.split(' ')
    return 10 * (Number(fields?.[11]) + Number(fields?.[12]))
  }

  /** Includes native memory, but not the tables that LevelDB maps. */
  residentBytes(): number {
    const status = readFileSync(`/proc/${this.#child.pid}/status`, 'utf8')
    return 1024 * Number(/RssAnon:\s*(\d+)/.exec(status)?.[1])
  }

  async measure(): Promise<Record<string, number>> {
    // Count descriptors first, because a heap snapshot triggers garbage collection, which closes
    // leaked file handles.
    const descriptors = readdirSync(`/proc/${this.#child.pid}/fd`).length
    await rm(this.#snapshot, { force: true })
    this.#child.kill('SIGUSR2')
    const json = await retry('read a heap snapshot', () => readFile(this.#snapshot, 'utf8'))
    const metrics = summarizeHeap(JSON.parse(json) as HeapSnapshot)
    for (const [label, directory] of Object.entries(this.#disks)) {
      const sizes = await retry(`measure ${directory}`, async () => fileSizes(directory))
      metrics[`disk bytes: ${label}`] = sizes.reduce((sum, size) => sum + size, 0)
      metrics[`files: ${label}`] = sizes.length
    }
    return { ...metrics, descriptors }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#child[Symbol.asyncDispose]()
  }
}

export function fileSizes(directory: string, pattern: RegExp = /./): number[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  return names
    .filter((name) => pattern.test(name))
    .map((name) => statSync(join(directory, name)).size)
}
