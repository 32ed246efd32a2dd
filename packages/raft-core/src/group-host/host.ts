import { guardCallback, warnOfFailure } from '../callbacks.ts'
import {
  checkFunction,
  checkInteger,
  checkMethods,
  checkObject,
  checkOptional,
  wrongType,
} from '../checks.ts'
import type { CatalogEntry, GroupDisk } from '../contracts/group-catalog.ts'
import { StorageError } from '../contracts/storage-error.ts'
import { RaftError } from '../errors.ts'
import { checkGroupName } from '../shared-transport/records.ts'
import { processOf } from '../shared-transport/replica-id.ts'
import { share } from '../shared-transport/shared-transport.ts'
import { checkWaiting } from '../node/arguments.ts'
import { withBackup } from '../node/backup/restore.ts'
import { MetricRecorder } from '../node/metrics/recorder.ts'
import type { Waiting } from '../node/requests.ts'
import type { NodeId } from '../types.ts'
import { AbortScope, unlessAborted } from '../waiting.ts'
import { emitWarning, inGroup, namesGroup, warnUnknownOptions } from '../warnings.ts'
import {
  checkNames,
  findProcess,
  identityFrom,
  membersFrom,
  moveFrom,
  optionsFrom,
  processesFrom,
} from './arguments.ts'
import type { HostContext } from './context.ts'
import type { GroupHostOptions, HostedGroup, RunningGroupHost } from './contract.ts'
import { backUpGroup, restoreGroup } from './backup.ts'
import { createGroup } from './create.ts'
import { deleteGroup } from './delete.ts'
import { describeGroup } from './describe.ts'
import { Maintenance } from './maintenance.ts'
import { hostMetrics } from './metrics.ts'
import type { Operation } from './operation.ts'
import { Moves } from './moves.ts'
import { PositionCheck } from './position-check.ts'
import { recoverGroup } from './recover.ts'
import { Replicas } from './replicas.ts'
import { Requests } from './requests.ts'
import { checkProcess, RollbackCheck } from './rollback-check.ts'
import { statusOf } from './status.ts'
import { Unloading } from './unloading.ts'

/** The interval at which the host looks for replicas without a leader, and saves its peers' marks. */
const CHECK_MS = 1_000

const OPTIONS = [
  'transport',
  'disk',
  'peers',
  'start',
  'deleteState',
  'onWarning',
  'allowRollback',
  'unloadAfterMs',
  'maxLoadedGroups',
  'maxPacedGroups',
  'id',
  'maxQueuedBytes',
  'maxInflightBytes',
  'environment',
] as const

/**
 * Starts the host of a process. Resolves once it accepts connections. The groups in its directory start
 * in the background, at a limited rate, and earlier if they are requested.
 *
 * Rejects with `WRONG_STORAGE` if the directory is known to be an old copy, with a `StorageError` if it
 * cannot be opened, and if the transport fails to start.
 *
 * @example
 * await using disk = sharedLevelStorage({ location: 'data' })
 * await using host = await startGroupHost({
 *   transport, disk, peers,
 *   start: (options) => startKvStore({ ...options, stateMachine: kvStateMachine() }),
 * })
 * const room = await host.create('room-7', ['a', 'b', 'c'])
 */
export async function startGroupHost<Group extends HostedGroup>(
  options: GroupHostOptions<Group>,
): Promise<RunningGroupHost<Group>> {
  checkObject('options', options)
  checkMethods('transport', options.transport, ['start', 'setPeers', 'send', 'sendSnapshot'])
  checkFunction('start', options.start)
  checkOptional(options, {
    deleteState: 'function',
    onWarning: 'function',
    allowRollback: 'boolean',
  })
  const { disk, allowRollback = false, unloadAfterMs, maxLoadedGroups } = options
  if (unloadAfterMs !== undefined) checkInteger('unloadAfterMs', unloadAfterMs, CHECK_MS)
  if (maxLoadedGroups !== undefined) checkInteger('maxLoadedGroups', maxLoadedGroups, 1)
  const catalog = disk?.catalog
  if (catalog === undefined) throw wrongType('disk', 'the result of sharedLevelStorage', disk)
  const warn = guardCallback(options.onWarning ?? emitWarning, warnOfFailure('onWarning'))
  warnUnknownOptions('startGroupHost', options, OPTIONS, warn)
  let peers = processesFrom(options.peers)
  const stored = await catalog.load()

  const stopping = new AbortController()
  const { signal } = stopping
  const {
    network,
    state: shared,
    budgets,
  } = share(
    options.transport,
    options,
    {
      stampFor: (peer) => rollbacks.stampFor(peer),
      checkStamp(from, stamp) {
        if (stamp.length > 0) rollbacks.check(from, stamp)
        stopAfterRollback()
        return rollbacks.rollback === undefined
      },
      onContact: (contact) => replicas.noteContact(contact),
      onNeeded: (name, generation, need) => replicas.noteNeeded(name, generation, need),
      onHostRecord: (from, name, body) => requests.receive(from, name, body),
    },
    warn,
  )
  const { id, environment } = shared
  let self = findProcess(peers, id)
  if (stored.record === null) checkProcess(id, await findOwner(disk, stored.groups))
  const rollbacks = new RollbackCheck(catalog, stored, {
    id,
    random: environment.random(),
    allowRollback,
    mayUnload: (unloadAfterMs ?? maxLoadedGroups) !== undefined,
  })
  const onError = (name: string, error: unknown): void => {
    // The next save stops the host if the whole directory has failed.
    rollbacks.isChanged = true
    if (!signal.aborted)
      warn(inGroup(name, `a background task failed, and will be retried: ${String(error)}`))
  }
  const context: HostContext<Group> = {
    id,
    options,
    nodeOptions: network.nodeOptions,
    shared,
    disk,
    catalog,
    totals: new MetricRecorder(),
    signal,
    warn,
    allowRollback,
    awaitedPeers: () => peers.flatMap((peer) => (rollbacks.isSettled(peer.id) ? [] : peer.id)),
    unloadEpoch: rollbacks.unloadEpoch,
    self: () => self,
    peers: () => peers,
    spawn(name, work) {
      work.catch((error: unknown) => onError(name, error))
    },
    onRun: (name, isRunning) => (isRunning ? unloading.noteStart(name) : unloading.noteStop(name)),
    hold: (name) => unloading.hold(name),
    onFailure(message) {
      warn(message)
      rollbacks.isChanged = true
    },
    onRollback(evidence) {
      rollbacks.noteRollback(evidence)
      stopAfterRollback()
    },
  }
  const requests: Requests = new Requests(
    shared,
    {
      exchange: (name, report) => replicas.accept(name, report).then(() => replicas.reportOn(name)),
      move: (name, request) => moves.serve(name, request),
      setMembers: (name, request) => moves.serve(name, request),
      positions: async (_, names) => names.map((name) => replicas.positionOf(name)),
    },
    onError,
  )
  const replicas = new Replicas(context, requests, stored.groups)
  const moves = new Moves(context, replicas, requests)
  const unloading: Unloading<Group> = new Unloading(context, replicas)
  const positions = new PositionCheck(context, replicas, requests)
  const checks = [new Maintenance(context, replicas, moves), positions, unloading]

  let isStarted = false
  let saving: Promise<unknown> | null = null
  const stopChecks = environment.every(CHECK_MS, () => {
    if (isStarted) for (const each of checks) each.check()
    if (rollbacks.isChanged) saving ??= rollbacks.save().then(() => (saving = null), stop)
  })

  let closing: Promise<void> | null = null
  let reportStop: (cause: Error | null) => void
  const stopped = new Promise<Error | null>((resolve) => (reportStop = resolve))

  /** `stopped` resolves when everything is released. */
  function stop(cause: Error | null): void {
    if (closing !== null) return
    const description = cause === null ? 'was closed' : `has stopped: ${cause.message}`
    closing = Promise.resolve().then(() => release(cause))
    stopping.abort(
      new RaftError('STOPPED', `the group host ${description}`, cause ? { cause } : {}),
    )
    stopChecks()
    if (cause !== null) warn(`the group host ${description}`)
  }

  async function close(): Promise<void> {
    stop(null)
    await closing
  }

  async function release(cause: Error | null): Promise<void> {
    const failures: Error[] = []
    const attempt = (work: Promise<unknown>): Promise<unknown> =>
      work.catch((error: Error) => failures.push(error))
    // After a failure, the nodes must not even hand over their leadership.
    const disconnecting =
      cause === null ? [] : [attempt(rollbacks.save()), attempt(network.close())]
    requests.close()
    await Promise.all([...disconnecting, replicas.close({ isOrderly: cause === null })])
    await attempt(network.close())
    if (rollbacks.isChanged) await attempt(rollbacks.save())
    await saving
    reportStop(cause ?? failures[0] ?? null)
  }

  function stopAfterRollback(): void {
    if (rollbacks.rollback !== undefined && closing === null)
      stop(rollbackError(id, rollbacks.rollback))
  }

  try {
    if (rollbacks.rollback !== undefined) throw rollbackError(id, rollbacks.rollback)
    if (allowRollback)
      warn(
        'allowRollback is set, so this start rebuilds every replica: remove it once status().rollback.awaitedPeers is empty',
      )
    await rollbacks.save()
    await replicas.prepare()
    await network.start()
    isStarted = true
  } catch (error) {
    await close()
    throw error
  }
  replicas.startAll()

  /** Checks a call, and names the group in its error. */
  async function run<Value>(
    name: string,
    waiting: Waiting,
    work: (operation: Operation<Group>) => Promise<Value>,
  ): Promise<Value> {
    checkGroupName(name)
    checkWaiting(waiting)
    using scope = waiting.signal ? new AbortScope(signal, waiting.signal) : null
    const operation = { context, replicas, name, signal: scope?.signal ?? signal }
    try {
      operation.signal.throwIfAborted()
      return await unlessAborted(work(operation), waiting.signal)
    } catch (error) {
      // The next save stops the host if the whole directory has failed.
      rollbacks.isChanged ||= error instanceof StorageError
      throw error === waiting.signal?.reason ? error : withGroup(name, error)
    }
  }

  /** Runs a call that returns a loaded group. */
  async function load<Value>(
    { name, signal: aborted }: Operation<Group>,
    work: () => Promise<Value>,
  ): Promise<Value> {
    if (context.unloadEpoch === undefined) return await work()
    using _ = await unloading.admit(name, aborted)
    return await work().finally(() => unloading.noteRequest(name))
  }

  async function get(operation: Operation<Group>): Promise<Group | undefined> {
    if (!replicas.has(operation.name)) return undefined
    return await load(operation, async () => await replicas.get(operation.name)?.get())
  }

  const status: RunningGroupHost<Group>['status'] = () =>
    statusOf(context, { replicas, positions, unloading, budgets })

  return {
    id,
    create: (name, members, waiting = {}) =>
      run(name, waiting, (operation) => {
        if (!membersFrom(members).includes(id))
          throw new RangeError(`members must list distinct processes, including this one (${id})`)
        const founders = members.map((member) => findProcess([self, ...peers], member))
        return load(operation, () => createGroup(operation, founders))
      }),
    get: (name, waiting) => run(name, optionsFrom(waiting), get),
    async hold(name, waiting = {}) {
      const group = await run(name, waiting, get)
      if (group === undefined) return undefined
      const held = unloading.hold(name)
      const dispose = (): void => held[Symbol.dispose]()
      return { group, release: dispose, [Symbol.dispose]: dispose }
    },
    list: () => [
      ...[...replicas.values()].flatMap((replica) => (replica.isLive ? replica.name : [])),
      ...replicas.unloaded.names(),
    ],
    move: (name, move, how = {}) =>
      run(name, how, (operation) => moves.request(operation, moveFrom(move), identityFrom(how))),
    delete: (name, how) =>
      run(name, optionsFrom(how), (operation) => {
        checkNames(optionsFrom(how), ['identity', 'signal'])
        return deleteGroup(operation, identityFrom(optionsFrom(how)))
      }),
    describe: (name, waiting = {}) => run(name, waiting, describeGroup),
    async *backup(name, waiting = {}) {
      checkGroupName(name)
      checkWaiting(waiting)
      using scope = new AbortScope(signal, waiting.signal)
      try {
        using hold = await unloading.admit(name, scope.signal)
        for await (const chunk of backUpGroup({ context, replicas, name, signal: scope.signal })) {
          // The reader may never return. The node keeps the group loaded until the backup ends or fails.
          hold[Symbol.dispose]()
          yield chunk
        }
      } catch (error) {
        throw withGroup(name, error)
      }
    },
    restore: (name, backup, how = {}) =>
      withBackup(backup, (chunks) =>
        run(name, how, (operation) => {
          checkNames(how, ['firstCommands', 'signal'])
          checkOptional(how, { firstCommands: 'function' })
          return load(operation, () => restoreGroup(operation, chunks, how))
        }),
      ),
    recover: (name, how = {}) =>
      run(name, how, (operation) => {
        checkNames(how, ['firstCommands', 'openState', 'signal'])
        checkOptional(how, { firstCommands: 'function', openState: 'function' })
        return load(operation, () => recoverGroup(operation, how))
      }),
    setPeers(changed) {
      peers = processesFrom(changed)
      self = peers.find((peer) => peer.id === id) ?? self
      if (!signal.aborted) network.setPeers(peers)
    },
    status,
    metrics: () => [...hostMetrics(status()), ...context.totals.toMetrics()],
    stopped,
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** A directory that no host has used names its process only in its groups. */
async function findOwner(
  disk: GroupDisk,
  groups: readonly CatalogEntry[],
): Promise<NodeId | undefined> {
  const first = groups.find(({ hasStorage }) => hasStorage)
  if (first === undefined) return undefined
  await using storage = disk.group(first.name, { createIfMissing: false })
  // A group that cannot be loaded is reported when it is started.
  const [loaded] = await Promise.allSettled([storage.load()])
  const owner = loaded.status === 'fulfilled' ? loaded.value.owner?.node : undefined
  return owner && processOf(owner)
}

function rollbackError(id: NodeId, evidence: string): RaftError {
  return new RaftError(
    'WRONG_STORAGE',
    `the directory of the process ${JSON.stringify(id)} was lost or is an old copy (${evidence}), so ` +
      'it must not vote in any group. Check the location. If the right directory is lost, start a ' +
      'process with a new id and an empty directory, and move the groups to it',
  )
}

function withGroup(name: string, error: unknown): unknown {
  // A write that has failed may still be on the disk.
  if (error instanceof StorageError && error.code === 'IO_FAILED')
    return new RaftError('OUTCOME_UNKNOWN', inGroup(name, error.message), { cause: error })
  if (!(error instanceof RaftError) || namesGroup(name, error.message)) return error
  return new RaftError(error.code, inGroup(name, error.message), {
    leader: error.leader,
    cause: error,
  })
}
