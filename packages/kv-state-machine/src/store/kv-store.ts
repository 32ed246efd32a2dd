import { type Environment, RaftError, systemEnvironment, type Waiting } from '@coracle/raft-core'
import { checkInteger, checkMethods } from '@coracle/raft-core/checks'
import { encodeCommand } from '../commands/command-codec.ts'
import type { CommandInit } from '../commands/inits.ts'
import type { KvResult } from '../commands/types.ts'
import { autoCompactor } from '../maintenance/auto-compaction.ts'
import { type AutoCompaction, checkAutoCompaction } from '../maintenance/compaction-policy.ts'
import { leaseDeadlines } from '../maintenance/lease-deadlines.ts'
import {
  leaseExpiry,
  type LeaseExpiryOptions,
  MAX_LEASE_TTL,
  minLeaseTtl,
} from '../maintenance/lease-expiry.ts'
import type { KvStore, KvStoreOptions } from './contract.ts'
import { KvError } from './kv-error.ts'
import { fetchPairs, toPair } from './pair.ts'
import {
  checkFields,
  checkOptions,
  encodeKey,
  toInterval,
  toLeaseId,
  toPut,
  toRange,
  toTxn,
} from './requests.ts'
import { Watches } from './watches.ts'

const DEFAULT_COMPACTION: AutoCompaction = { mode: 'periodic', retentionMs: 300_000 }

interface ResolvedOptions extends KvStoreOptions {
  readonly autoCompaction: AutoCompaction | false
  readonly environment: Environment
  readonly electionTimeoutMs: number
}

/** Replicates a command, and returns its result or throws its failure. */
type Execute = <Command extends CommandInit>(
  command: Command,
  options: Waiting,
) => Promise<Extract<KvResult, Pick<Command, 'type'>>>

/**
 * Starts the typed key-value API on a running node. Call it on every voter: the current leader's
 * store expires leases and compacts the history. It does not wait for a leader.
 *
 * @example
 * const stateMachine = kvStateMachine()
 * const node = await startNode({ id, membership, storage, transport, stateMachine })
 * const kv = await startKvStore({ node, stateMachine })
 * await kv.put('greeting', 'hello')
 */
export async function startKvStore(options: KvStoreOptions): Promise<KvStore> {
  checkFields('options', options, ['node', 'stateMachine', 'autoCompaction', 'environment'])
  const { node, stateMachine } = options
  const { autoCompaction = DEFAULT_COMPACTION, environment = systemEnvironment() } = options
  checkMethods('node', node, ['propose', 'read', 'status', 'watch', 'reconfigure'])
  checkMethods('stateMachine', stateMachine, ['cooperative', 'watchStream', 'followLeases'])
  checkMethods('environment', environment, ['now', 'random', 'schedule', 'every'])
  if (autoCompaction !== false) checkAutoCompaction(autoCompaction)
  // An empty change returns the node's options.
  const { electionTicks, tickMs } = await node.reconfigure({})
  const electionTimeoutMs = electionTicks * tickMs
  return createStore({ node, stateMachine, autoCompaction, environment, electionTimeoutMs })
}

function createStore(resolved: ResolvedOptions): KvStore {
  const { node, stateMachine, environment } = resolved
  const reader = stateMachine.cooperative(environment)
  const watches = new Watches(stateMachine, environment)
  const maintenance = startMaintenance(resolved)
  let stopped: RaftError | null = null

  const stop = (cause: Error | null): void => {
    if (stopped !== null) return
    stopped =
      cause === null
        ? new RaftError('STOPPED', 'the store is closed')
        : new RaftError('STOPPED', `the node has stopped: ${cause.message}`, { cause })
    for (const task of maintenance) task[Symbol.dispose]()
    watches.close(cause === null ? null : stopped)
  }
  node.stopped.then(stop, stop)
  const close = async (): Promise<void> => stop(null)

  const execute: Execute = async (command, options) => {
    if (stopped !== null) throw stopped
    const { result } = await node.propose(encodeCommand(command), options)
    if (result.type === 'failure') throw new KvError(result.code)
    if (result.type !== command.type || result.revision > stateMachine.revision)
      throw new Error(
        'the write was applied to another state machine: pass the same instance to startNode and startKvStore',
      )
    return result as Extract<KvResult, Pick<typeof command, 'type'>>
  }

  const range: KvStore['range'] = async (keys, options = {}) => {
    checkOptions(options, 'limit', 'after', 'revision', 'consistency')
    const request = toRange(keys, options)
    if (stopped !== null) throw stopped
    await node.read(options)
    const result = await reader.range(request)
    if (result.type === 'failure') throw new KvError(result.code)
    const pairs = await fetchPairs(result.kvs, environment, options)
    return { pairs, more: result.more, revision: request.revision || result.revision }
  }

  return {
    async put(key, value, options = {}) {
      checkOptions(options, 'lease')
      const request = toPut(key, value, options.lease)
      const { revision } = await execute({ type: 'put', request }, options)
      return { revision }
    },
    async get(key, options = {}) {
      checkOptions(options, 'revision', 'consistency')
      return (await range(encodeKey(key), options)).pairs[0] ?? null
    },
    range,
    async delete(keys, options = {}) {
      checkOptions(options)
      const request = toInterval(keys)
      const { deleted, revision } = await execute({ type: 'delete-range', request }, options)
      return { deleted, revision }
    },
    async txn(txn, options = {}) {
      checkOptions(options)
      const request = toTxn(txn)
      const { succeeded, results, revision } = await execute({ type: 'txn', request }, options)
      const pairs = results.map((result) => (result.type === 'range' ? result.kvs.map(toPair) : []))
      return { succeeded, results: pairs, revision }
    },
    watch(keys, options = {}) {
      checkOptions(options, 'startRevision')
      const { startRevision = stateMachine.revision + 1, signal } = options
      checkInteger('startRevision', startRevision, 1)
      if (stopped !== null) throw stopped
      return watches.open({ ...toInterval(keys), startRevision }, signal)
    },
    leases: createLeases(execute, resolved),
    close,
    [Symbol.asyncDispose]: close,
  }
}

function createLeases(
  execute: Execute,
  { environment, electionTimeoutMs }: LeaseExpiryOptions,
): KvStore['leases'] {
  // The random start keeps the ids of different members and restarts apart.
  let lastId = BigInt(Math.floor(environment.random() * 2 ** 62))
  return {
    async grant(ttlSeconds, options = {}) {
      checkOptions(options)
      checkInteger('ttlSeconds', ttlSeconds, 1)
      if (ttlSeconds > MAX_LEASE_TTL)
        throw new RangeError(`ttlSeconds must be at most ${MAX_LEASE_TTL}, not ${ttlSeconds}`)
      const ttl = Math.max(ttlSeconds, minLeaseTtl(electionTimeoutMs))
      for (;;) {
        const lease = { id: ++lastId, ttl }
        try {
          await execute({ type: 'lease-grant', request: lease }, options)
          return lease
        } catch (error) {
          if (!(error instanceof KvError) || error.code !== 'LEASE_EXISTS') throw error
        }
      }
    },
    async renew(lease, options = {}) {
      checkOptions(options)
      const request = { ids: [toLeaseId(lease)] }
      const [ttl = 0] = (await execute({ type: 'lease-renew', request }, options)).ttls
      if (ttl === 0) throw new KvError('LEASE_NOT_FOUND')
      return ttl
    },
    async revoke(lease, options = {}) {
      checkOptions(options)
      const request = { id: toLeaseId(lease), renewal: 0 }
      try {
        await execute({ type: 'lease-revoke', request }, options)
      } catch (error) {
        if (!(error instanceof KvError) || error.code !== 'LEASE_NOT_FOUND') throw error
      }
    },
  }
}

function startMaintenance(options: ResolvedOptions): readonly Disposable[] {
  const { node, stateMachine, environment, autoCompaction } = options
  const deadlines = leaseDeadlines(stateMachine, environment)
  const tasks = [leaseExpiry(options, deadlines), deadlines]
  if (autoCompaction === false) return tasks
  const compactorOptions = {
    ...options,
    // Monotonic clocks of different processes cannot be compared, so without a wall clock notes never age.
    timeOfDay: () => environment.timeOfDay?.() ?? 0,
    propose: (command: Uint8Array) => node.propose(command),
  }
  return [...tasks, autoCompactor(compactorOptions, autoCompaction)]
}
