import {
  awaitReplay,
  RaftError,
  resolveOptions,
  START_OPTIONS,
  startNode,
  systemEnvironment,
  type Waiting,
} from '@coracle/raft-core'
import {
  checkInteger,
  checkMethods,
  checkObject,
  checkOptional,
  warnUnknownOptions,
} from '@coracle/raft-core/checks'
import { encodeCommand } from '../commands/command-codec.ts'
import type { CommandInit } from '../commands/inits.ts'
import type { KvResult } from '../commands/types.ts'
import type { CooperativeKvStateMachine } from '../machine/cooperative-state-machine.ts'
import { autoCompactor } from '../maintenance/auto-compaction.ts'
import { type AutoCompaction, checkAutoCompaction } from '../maintenance/compaction-policy.ts'
import { leaseDeadlines } from '../maintenance/lease-deadlines.ts'
import {
  leaseExpiry,
  type LeaseExpiryOptions,
  MAX_LEASE_TTL,
  minLeaseTtl,
} from '../maintenance/lease-expiry.ts'
import type { KvPair, KvStore, KvStoreOptions } from './contract.ts'
import { KvError } from './kv-error.ts'
import { fetchPairs } from './pair.ts'
import {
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
/**
 * The number of pending Raft proposals reserved for lease expiry and compaction, so that client
 * writes cannot starve these tasks.
 */
const MAINTENANCE_PROPOSALS = 32

interface ResolvedOptions extends LeaseExpiryOptions {
  readonly node: KvStore['node']
  readonly cooperative: CooperativeKvStateMachine
  readonly autoCompaction: AutoCompaction | false
  readonly maxPendingWrites: number
}

/** Proposes a command and returns its result, or throws if it fails. */
type Execute = <Command extends CommandInit>(
  command: Command,
  options: Waiting,
) => Promise<Extract<KvResult, Pick<Command, 'type'>>>

/**
 * Starts a Raft node with a key-value state machine, and returns a typed API for it. Lease expiry
 * and history compaction run automatically on the leader.
 *
 * Startup behaviour and errors are the same as for `startNode`, except that a restarted store first
 * applies its log up to the persisted commit index. Reconfiguring the node later does not change
 * the store's `maxPendingProposals` limit or lease timing.
 *
 * @example
 * const stateMachine = kvStateMachine()
 * await using kv = await startKvStore({ id, membership, storage, transport, stateMachine })
 * await kv.put('greeting', 'hello')
 */
export async function startKvStore(options: KvStoreOptions): Promise<KvStore> {
  checkObject('options', options)
  checkOptional(options, { onWarning: 'function' })
  const names = [...START_OPTIONS, 'autoCompaction'] as const
  const known = warnUnknownOptions('startKvStore', options, names, options.onWarning ?? undefined)
  const { stateMachine, autoCompaction = DEFAULT_COMPACTION, ...nodeOptions } = known
  checkMethods('stateMachine', stateMachine, ['cooperative', 'watchStream', 'followLeases'])
  if (autoCompaction !== false) checkAutoCompaction(autoCompaction)
  const { electionTicks, tickMs, maxPendingProposals } = resolveOptions(nodeOptions)
  const environment = options.environment ?? systemEnvironment()
  // Use cooperative scheduling, or a large delete could delay heartbeats and trigger an election.
  const cooperative = stateMachine.cooperative(environment)
  stateMachine.stopAtUnknownCommandByDefault?.()
  const node = await startNode({
    ...nodeOptions,
    stateMachine: cooperative,
    maxPendingProposals: Math.min(
      maxPendingProposals + MAINTENANCE_PROPOSALS,
      Number.MAX_SAFE_INTEGER,
    ),
  })
  try {
    // Otherwise, a watch would report the replayed changes as new.
    const isRunning = await awaitReplay(node, options.signal ? { signal: options.signal } : {})
    const cause = isRunning ? null : await node.stopped
    if (cause !== null && !(cause instanceof RaftError && cause.code === 'REMOVED')) throw cause
  } catch (error) {
    await node.close()
    throw error
  }
  return createStore({
    node,
    stateMachine,
    cooperative,
    autoCompaction,
    environment,
    electionTimeoutMs: electionTicks * tickMs,
    maxPendingWrites: maxPendingProposals,
  })
}

function createStore(resolved: ResolvedOptions): KvStore {
  const { node, stateMachine, cooperative, environment } = resolved
  const execute = createExecute(resolved)
  const watches = new Watches(stateMachine, environment)
  const maintenance = startMaintenance(resolved)
  let stopped: RaftError | null = null

  const stop = (cause: Error | null): void => {
    stopped =
      cause === null
        ? new RaftError('STOPPED', 'the store is closed')
        : new RaftError('STOPPED', `the node has stopped: ${cause.message}`, { cause })
    for (const task of maintenance) task[Symbol.dispose]()
    watches.close(cause === null ? null : stopped)
  }
  node.stopped.then(stop, stop)
  const close = (): Promise<void> => node.close()

  const range: KvStore['range'] = async (keys, options = {}) => {
    checkOptions(options, 'limit', 'after', 'revision', 'consistency')
    const request = toRange(keys, options)
    await node.read(options)
    const result = await cooperative.range(request)
    if (result.type === 'failure') throw new KvError(result.code)
    const pairs = await fetchPairs(result.kvs, environment, options)
    return { pairs, more: result.more, revision: request.revision || result.revision }
  }

  return {
    node,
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
      const pairs: KvPair[][] = []
      // Ignore the abort signal while loading results, because the transaction was already applied.
      for (const kvs of results.map((result) => (result.type === 'range' ? result.kvs : [])))
        pairs.push(await fetchPairs(kvs, environment, {}))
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

function createExecute({ node, maxPendingWrites }: ResolvedOptions): Execute {
  let pending = 0
  return async (command, options) => {
    if (pending >= maxPendingWrites)
      throw new RaftError('PROPOSAL_DROPPED', `${pending} writes are already pending: retry later`)
    pending += 1
    try {
      const { result } = await node.propose(encodeCommand(command), options)
      if (result.type === 'failure') throw new KvError(result.code)
      return result as Extract<KvResult, Pick<typeof command, 'type'>>
    } finally {
      pending -= 1
    }
  }
}

function createLeases(
  execute: Execute,
  { environment, electionTimeoutMs }: LeaseExpiryOptions,
): KvStore['leases'] {
  // Start at a random lease id to avoid collisions across members and restarts.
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
    // Fall back to 0 if there is no wall clock. The monotonic clock cannot be used, because its
    // values are not comparable across processes.
    timeOfDay: () => environment.timeOfDay?.() ?? 0,
    propose: (command: Uint8Array) => node.propose(command),
  }
  return [...tasks, autoCompactor(compactorOptions, autoCompaction)]
}
