import { keyValue, type KeyValueInput, type KeyValueOutput } from '@coracle/linearizability'
import {
  type CompareTarget,
  durableKvStateMachine,
  encodeCommand,
  type KvCommand,
  type KvFailure,
  type KvResult,
  kvStateMachine,
  type KvStateMachine,
  type MaybePromise,
  type RangeResult,
} from '@coracle/kv-state-machine'
import type { Command, LogIndex, StateMachine } from '@coracle/raft-core'
import type { TestedMachine, Workload } from '@coracle/simulator'
import { drawKeyValue } from '@coracle/simulator/internal'

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/** Very small storage limits, so that even a short run fills several segments and files. */
const SMALL = {
  sweepAtOnce: 2,
  sweepPerCommand: 1,
  segmentBytes: 256,
}
/** Compaction interval, in log entries. */
const COMPACT_EVERY = 16
/**
 * Interval between revision bumps, in log entries. Each bump simulates a restore with
 * `--bump-revision`.
 */
const JUMP_EVERY = 37

/**
 * Creates a workload that runs puts, deletes, transactions and reads against the key-value store.
 * Each operation returns the value that its key had before the operation.
 */
export function kvWorkload(): Workload<KeyValueInput, KeyValueOutput> {
  return {
    open: () => subjectOf(kvStateMachine(SMALL)),
    openOnFiles(files, environment) {
      // Disk faults are injected, and need no warning.
      const options = { ...SMALL, fileBytes: 512, cacheBytes: 256, onFault() {} }
      const machine = durableKvStateMachine(files, options)
      const cooperative = machine.cooperative(environment)
      return { ...cooperative, ...subjectOf(machine, cooperative) }
    },
    draw(random, load, number) {
      const input = drawKeyValue(random, load, number)
      // The etcd API has no append operation, so send a put instead.
      return input.type === 'append' ? { ...input, type: 'put' } : input
    },
    isRead: ({ type }) => type === 'get',
    encode: encodeInput,
    model: keyValue(),
  }
}

function subjectOf(
  machine: KvStateMachine,
  applier: StateMachine<KvResult> = machine,
): TestedMachine<KeyValueInput, KeyValueOutput> {
  function apply(
    commands: readonly Command[],
    outputs: KeyValueOutput[],
  ): MaybePromise<KeyValueOutput[]> {
    for (const command of commands.slice(outputs.length)) {
      const before = maintenanceAt(command.index, machine.revision)
      const results = applier.apply(
        before === null ? [command] : [{ ...command, data: encodeCommand(before) }, command],
      )
      if (results instanceof Promise)
        return results.then((late) => apply(commands, [...outputs, lastOutputOf(late)]))
      outputs.push(lastOutputOf(results))
    }
    return outputs
  }
  return {
    durableIndex: 0,
    apply: (commands) => apply(commands, []),
    query: ({ key }) => outputOf(machine.range({ key: encoder.encode(key) })),
    digest: () => machine.hash().toString(16),
    snapshot: () => machine.snapshot(),
    restore: (chunks) => machine.restore(chunks),
  }
}

/**
 * Returns the maintenance command to run before this log entry, or null if there is none. The
 * schedule depends only on the log index, so it is the same on every replica.
 */
function maintenanceAt(index: LogIndex, revision: number): KvCommand | null {
  if (index % COMPACT_EVERY === 0) return { type: 'compact', request: { revision: revision - 1 } }
  if (index % JUMP_EVERY !== 0) return null
  // Test for integer overflow by moving the revision to just below a multiple of 2^31 or 2^48. The
  // next few writes then cross that boundary. The revision must stay below its maximum of 2^53.
  const step = index % (5 * JUMP_EVERY) === 0 && revision < 2 ** 52 ? 2 ** 48 : 2 ** 31
  return { type: 'new-cluster', request: { bumpRevision: step - ((revision + 5) % step) } }
}

function lastOutputOf(results: readonly KvResult[]): KeyValueOutput {
  return outputOf(results.at(-1) as KvResult)
}

function encodeInput(input: KeyValueInput): Uint8Array {
  const key = encoder.encode(input.key)
  const read = { type: 'range', request: { key } } as const
  const write = (value: string) =>
    ({ type: 'put', request: { key, value: encoder.encode(value), prevKv: true } }) as const
  switch (input.type) {
    case 'put':
    case 'append':
      return encodeCommand(write(input.value))
    case 'delete':
      return encodeCommand({ type: 'delete-range', request: { key, prevKv: true } })
    case 'get':
      return encodeCommand({ type: 'txn', request: { compare: [], success: [read], failure: [] } })
    case 'compare-and-set': {
      const compare = [{ key, operator: 'equal', target: toTarget(input.from) }] as const
      const success = [read, write(input.to)]
      return encodeCommand({ type: 'txn', request: { compare, success, failure: [read] } })
    }
  }
}

function toTarget(value: string | null): CompareTarget {
  return value === null
    ? { type: 'version', value: 0 }
    : { type: 'value', value: encoder.encode(value) }
}

/** Extracts the key's previous value from a key-value store response. */
function outputOf(result: KvResult | RangeResult | KvFailure): KeyValueOutput {
  if (result.type === 'put') return textOf(result.prevKv?.value)
  if (result.type === 'delete-range') return textOf(result.prevKvs[0]?.value)
  if (result.type === 'range') return textOf(result.kvs[0]?.value)
  if (result.type !== 'txn') throw new TypeError(`unexpected result of type ${result.type}`)
  const [first] = result.results
  return first === undefined ? null : outputOf(first)
}

function textOf(value: Uint8Array | undefined): string | null {
  return value === undefined ? null : decoder.decode(value)
}
