import {
  type CommandInit,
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
import { type KeyLease, type KvInput, kvModel, type KvOutput } from './kv-model.ts'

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
 * Creates a workload that runs puts, additions, deletes, refreshes, expiries, transactions and reads against the
 * key-value store. The first byte of each command is the lease to grant before it, or 0.
 */
export function kvWorkload(): Workload<KvInput, KvOutput> {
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
      if (input.type === 'get') return input
      const { key } = input
      const expires = random.chance(0.5)
      if (random.chance(0.1)) return { type: 'expire', key, lease: random.pick([1, 2] as const) }
      if (random.chance(0.1)) return { type: 'refresh', key, lease: random.pick([1, 2] as const) }
      // The store cannot append, so it adds instead.
      if (input.type === 'append' || random.chance(0.2)) {
        const [by, isInTxn] = [random.pick([1, -1]) * number, random.chance(0.5)]
        const [min, max] = [random.pick([0, -1e15]), random.pick([2 * number, 1e15])]
        return { type: 'add', key, by, min, max, expires, isInTxn }
      }
      if (input.type !== 'put') return input
      return { ...input, expires, ...(random.chance(0.5) && { value: `${number}` }) }
    },
    isRead: ({ type }) => type === 'get',
    encode(input) {
      const first = 'expires' in input && input.expires ? leaseOf(input.key, 1) : 0n
      const lease = input.type === 'refresh' ? leaseOf(input.key, input.lease) : first
      return Buffer.concat([Uint8Array.of(Number(lease)), encodeCommand(toCommand(input, lease))])
    },
    model: kvModel(),
  }
}

function subjectOf(
  machine: KvStateMachine,
  applier: StateMachine<KvResult> = machine,
): TestedMachine<KvInput, KvOutput> {
  function apply(commands: readonly Command[], outputs: KvOutput[]): MaybePromise<KvOutput[]> {
    for (const command of commands.slice(outputs.length)) {
      const id = BigInt(command.data[0] ?? 0)
      const grant = id === 0n ? null : ({ type: 'lease-grant', request: { id, ttl: 1 } } as const)
      const before = [maintenanceAt(command.index, machine.revision), grant]
      const all = [
        ...before.flatMap((each) => (each ? [encodeCommand(each)] : [])),
        command.data.subarray(1),
      ]
      const results = applier.apply(all.map((data) => ({ ...command, data })))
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

function lastOutputOf(results: readonly KvResult[]): KvOutput {
  return outputOf(results.at(-1) as KvResult)
}

/** Each of the keys `k1`, `k2` and so on has its own leases, so that the model can check them separately. */
function leaseOf(key: string, lease: KeyLease): bigint {
  return BigInt(2 * Number(key.slice(1)) + lease)
}

function toCommand(input: KvInput, lease: bigint): CommandInit {
  const key = encoder.encode(input.key)
  const read = { type: 'range', request: { key } } as const
  const write = (value: string) =>
    ({ type: 'put', request: { key, value: encoder.encode(value), lease, prevKv: true } }) as const
  switch (input.type) {
    case 'put':
    case 'append':
      return write(input.value)
    case 'add': {
      const request = { key, value: new Uint8Array(0), lease, addition: input }
      const add = { type: 'put', request } as const
      if (!input.isInTxn) return add
      return { type: 'txn', request: { compare: [], success: [add, read], failure: [] } }
    }
    case 'expire':
      return { type: 'lease-revoke', request: { id: leaseOf(input.key, input.lease), renewal: 0 } }
    case 'refresh': {
      // The store sends this command for `get` with a `ttl`.
      const target = {
        type: 'lease',
        value: leaseOf(input.key, input.lease === 1 ? 2 : 1),
      } as const
      const request = { key, value: new Uint8Array(0), lease, ignoreValue: true }
      const success = [{ type: 'put', request } as const, read]
      const compare = [{ key, operator: 'equal', target }] as const
      return { type: 'txn', request: { compare, success, failure: [read] } }
    }
    case 'delete':
      return { type: 'delete-range', request: { key, prevKv: true } }
    case 'get':
      return { type: 'txn', request: { compare: [], success: [read], failure: [] } }
    case 'compare-and-set': {
      const compare = [{ key, operator: 'equal', target: toTarget(input.from) }] as const
      const success = [read, write(input.to)]
      return { type: 'txn', request: { compare, success, failure: [read] } }
    }
  }
}

function toTarget(value: string | null): CompareTarget {
  return value === null
    ? { type: 'version', value: 0 }
    : { type: 'value', value: encoder.encode(value) }
}

function outputOf(result: KvResult | RangeResult | KvFailure): KvOutput {
  if (result.type === 'failure') return result.code === 'LEASE_NOT_FOUND' ? null : result.code
  if (result.type === 'lease-revoke') return null
  if (result.type === 'put') return result.sum?.toString() ?? textOf(result.prevKv?.value)
  if (result.type === 'delete-range') return textOf(result.prevKvs[0]?.value)
  if (result.type === 'range') return textOf(result.kvs[0]?.value)
  if (result.type !== 'txn') throw new TypeError(`unexpected result of type ${result.type}`)
  const read = result.results.find(({ type }) => type === 'range')
  return read === undefined ? null : outputOf(read)
}

function textOf(value: Uint8Array | undefined): string | null {
  return value === undefined ? null : decoder.decode(value)
}
