import {
  beginSnapshot,
  type Command,
  type DurableStateMachine,
  type LogIndex,
  type StateMachine,
  type Term,
} from '@coracle/raft-core'
import {
  ApplyMonitor,
  assert,
  checkResults,
  noteRestored,
  withEntries,
} from '@coracle/raft-core/internal'
import type { MainCalls, ToWorker } from '../shared/calls.ts'
import type { Streams } from '../shared/streams.ts'

/**
 * Runs the state machine on the main thread, in response to calls from the worker thread. Keeps
 * each command's result until its proposal resolves.
 */
export class StateMachineHost<Result> implements AsyncDisposable {
  /** The index of the last applied command. */
  appliedIndex: LogIndex = 0
  /** The term of the last applied command. */
  appliedTerm: Term = 0
  /** True once `apply` has thrown, which stops the member. */
  hasApplyFailed = false
  readonly #worker: ToWorker
  readonly #streams: Streams
  readonly #monitor: ApplyMonitor
  readonly #running = new Set<Promise<unknown>>()
  /**
   * The command results of the last two batches. Two are enough, because the node resolves a
   * batch's proposals before it finishes applying the next batch.
   */
  #results: ReadonlyMap<LogIndex, Result>[] = []

  constructor(
    machine: StateMachine<Result> | DurableStateMachine<Result>,
    worker: ToWorker,
    streams: Streams,
  ) {
    this.#monitor = new ApplyMonitor(machine)
    this.#worker = worker
    this.#streams = streams
    worker.serve({ apply: (commands) => this.#track(this.#apply(machine, commands)) })
    if ('persist' in machine) this.#serveDurable(machine)
    else
      worker.serve({
        beginSnapshot: () => this.#track(this.#beginSnapshot(machine)),
        saveSyncPoint: (syncPoint) =>
          this.#track(Promise.resolve(machine.saveSyncPoint?.(syncPoint))),
        restore: async (stream) => {
          await this.#track(machine.restore(streams.open(stream)))
          noteRestored(machine)
          return machine.durableIndex ?? 0
        },
      })
  }

  hasResultAt(index: LogIndex): boolean {
    return this.#results.some((batch) => batch.has(index))
  }

  resultAt(index: LogIndex): Result {
    const results = this.#results.find((batch) => batch.has(index))
    assert(results !== undefined, 'a proposal resolves before two more batches are applied')
    return results.get(index) as Result
  }

  /**
   * Waits for running state machine calls, so that the state machine can be disposed safely. Calls
   * can still be running after the worker has crashed.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#running)
  }

  async #apply(
    machine: Pick<StateMachine<Result>, 'apply'> & { readonly durableIndex?: LogIndex },
    commands: readonly Command[],
  ): Promise<LogIndex> {
    let results: readonly Result[]
    try {
      const checking = this.#monitor.beforeApply()
      if (checking !== undefined) await checking
      const applying = machine.apply(commands)
      results = Array.isArray(applying) ? applying : await applying
      this.#monitor.applied(checkResults(commands, results))
    } catch (error) {
      this.hasApplyFailed = true
      // The application receives this object, and not the copy that the worker's node annotates.
      throw withEntries(error, commands)
    }
    const batch = new Map(commands.map(({ index }, at) => [index, results[at] as Result]))
    this.#results = [batch, ...this.#results.slice(0, 1)]
    this.appliedIndex = commands.at(-1)?.index ?? this.appliedIndex
    this.appliedTerm = commands.at(-1)?.term ?? this.appliedTerm
    return machine.durableIndex ?? 0
  }

  async #beginSnapshot(
    machine: StateMachine<Result>,
  ): Promise<ReturnType<MainCalls['beginSnapshot']>> {
    const preparing = machine.prepareSnapshot?.()
    if (preparing !== undefined) {
      await preparing
      return undefined
    }
    if (machine.canSnapshot?.() === false) return null
    const { chunks, isLive } = beginSnapshot(machine)
    return { stream: this.#streams.offer(chunks), isLive }
  }

  #serveDurable(machine: DurableStateMachine<Result>): void {
    const streams = this.#streams
    const withBase = async <Value>(
      work: Promise<Value>,
    ): Promise<{ value: Value; base: Uint8Array | undefined }> => ({
      value: await this.#track(work),
      base: machine.snapshotBase && new Uint8Array(machine.snapshotBase()),
    })
    this.#worker.serve({
      loadSnapshot: (_, waiting) =>
        withBase(machine.loadSnapshot(waiting as { readonly signal: AbortSignal })),
      persist: (meta, waiting) =>
        withBase(machine.persist(meta, waiting as { readonly signal: AbortSignal })),
      adopt: (_, waiting) => withBase(machine.adopt(waiting as { readonly signal: AbortSignal })),
      writeSnapshot: ({ meta, stream }) =>
        withBase(machine.writeSnapshot(meta, streams.open(stream))),
      readSnapshot: async (base) => {
        const found = await this.#track(machine.readSnapshot(base))
        return (
          found && { meta: found.meta, bytes: found.bytes, stream: streams.offer(found.chunks) }
        )
      },
    })
  }

  async #track<Value>(work: Promise<Value>): Promise<Value> {
    this.#running.add(work)
    try {
      return await work
    } finally {
      this.#running.delete(work)
    }
  }
}
