import {
  type NodeId,
  RaftError,
  type RaftNode,
  startNode,
  StorageError,
  type Waiting,
} from '@coracle/raft-core'
import { checkFunction, checkObject } from '@coracle/raft-core/checks'
import { fileStorage } from '@coracle/storage-file'
import { MemberData } from '../data/member-data.ts'
import { noNetwork } from '../network/in-process.ts'
import { socketNetwork } from '../network/sockets.ts'
import { type MemberOptions, NO_ADDRESS, resolveSettings, type Settings } from '../options.ts'
import { parseRequest, type Replies, type Reply, type Request } from '../protocol/messages.ts'
import { streamBackup } from './backup.ts'
import { Contacts } from './contacts.ts'
import { lead } from './lead.ts'
import { Lifetime } from './lifetime.ts'
import { Links } from './links.ts'
import { startListening } from './listening.ts'
import type { Member, RunningMember } from './member.ts'
import { Monitor } from './monitor.ts'
import { Newcomer } from './newcomer.ts'
import type { Parts } from './parts.ts'
import { Presence } from './presence.ts'
import { checkData } from './returning.ts'
import { Supervisor } from './supervisor.ts'
import { WaitingLog } from './waiting-log.ts'

/** The timeout of a request to another member, in election timeouts. */
const REQUEST_TIMEOUTS = 3

/**
 * Starts a member, which founds a cluster, joins one, or returns to its own. Resolves when it has
 * caught up, and has taken a vote if the cluster needs one. It waits for its peers until `signal`
 * aborts, and logs for whom.
 *
 * Rejects with a TypeError or a RangeError for an unknown or invalid option; with `REMOVED` if the
 * storage belongs to a removed member; with `WRONG_STORAGE` if it is the copy of a running member,
 * or belongs to another cluster than the contacts do; otherwise as `startNode` does.
 *
 * @example
 * await using member = await startMember({ stateMachine, address, founders, secret, location })
 * await member.node.propose(command)
 */
export async function startMember<Result>(
  options: MemberOptions<Result>,
): Promise<RunningMember<Result>> {
  const settings = resolveSettings(options)
  const { signal } = options
  signal?.throwIfAborted()
  checkObject('stateMachine', options.stateMachine)
  const lifetime = new Lifetime(settings.environment)
  const abort = (): void => lifetime.interrupt(signal?.reason)
  signal?.addEventListener('abort', abort)
  try {
    return await start(options, settings, lifetime)
  } catch (error) {
    lifetime.end(error as Error)
    throw (await lifetime.stopped) ?? error
  } finally {
    signal?.removeEventListener('abort', abort)
  }
}

async function start<Result>(
  options: MemberOptions<Result>,
  settings: Settings,
  lifetime: Lifetime,
): Promise<RunningMember<Result>> {
  const { address, environment } = settings
  const { signal } = lifetime
  const isAlone = address === NO_ADDRESS
  const network = options.network ?? (isAlone ? noNetwork() : socketNetwork(options, settings))
  const data = await loadData(options, settings, lifetime)
  const self = { id: await data.identify(environment), address }
  const stateMachine = await data.loadSnapshot(options.stateMachine, signal)

  const presence = new Presence(self, settings, data)
  let stage: { reply(request: Request): Reply | Promise<Reply> } = {
    reply: () => (data.isEmpty ? { state: 'starting', from: presence.sender } : presence.reply),
  }
  const port = lifetime.own(
    (options.wrapNetwork?.(network) ?? network).attach({
      ...self,
      timeoutMs: REQUEST_TIMEOUTS * settings.electionMs,
      reply: async (text) => JSON.stringify(await stage.reply(parseRequest(text, settings))),
    }),
  )
  const contacts = new Contacts(port, settings, lifetime, presence)
  const links = new Links(await startListening(port.transport), environment)
  const parts: Parts = { self, settings, lifetime, data, presence, contacts, links }

  const newcomer = data.isEmpty ? new Newcomer(parts) : null
  stage = newcomer ?? stage
  const admission = await newcomer?.admission()
  const checked: Replies = data.isEmpty || isAlone ? new Map() : await checkData(parts)
  const node = lifetime.own(
    await startNode({
      ...options,
      ...settings.node,
      ...admission,
      ...self,
      stateMachine,
      storage: options.wrapStorage?.(data.storage) ?? data.storage,
      transport: links.transport,
      signal,
    }),
  )
  lifetime.spawn(node.stopped.then((cause) => lifetime.end(cause)))
  if (isAlone && node.status().membership.peers.length !== 1)
    throw new TypeError('the storage belongs to a cluster of several members: address is required')
  presence.node = node
  presence.phase = 'starting'

  const supervisor = new Supervisor(node, parts, checked)
  const monitor = new Monitor(node, parts, supervisor)
  stage = supervisor
  // A new member has no state that it could serve.
  if (settings.waitForMajority || data.isEmpty) await supervisor.settle()
  else {
    lifetime.spawn(supervisor.settle())
    const { commitIndex } = node.status()
    while (node.status().appliedIndex < commitIndex) await lifetime.sleep(settings.node.tickMs)
  }

  const closing = new AbortController()
  const snapshots = 'persist' in stateMachine ? stateMachine : data.storage
  return {
    ...toMember(node, supervisor, parts, closing),
    health: () => monitor.health(),
    fetchHealth: (waiting = {}) => monitor.fetchHealth(waiting),
    backup: (how = {}) => streamBackup(node, snapshots, parts, how),
    async lead(work, waiting = {}) {
      checkFunction('work', work)
      const ends = [signal, closing.signal, ...(waiting.signal ? [waiting.signal] : [])]
      await lead(node, parts, work, AbortSignal.any(ends))
    },
  }
}

/** A process manager may start the next process while the last one still has the directory. */
async function loadData(
  { storage, location = '' }: Pick<MemberOptions<unknown>, 'storage' | 'location'>,
  settings: Settings,
  lifetime: Lifetime,
): Promise<MemberData> {
  if (storage !== undefined) return await MemberData.load(storage)
  const { address, environment, lockTimeoutMs } = settings
  const deadline = environment.now() + lockTimeoutMs
  const waiting = new WaitingLog({ id: location, address }, settings)
  for (;;) {
    const files = fileStorage({ location })
    try {
      const data = await MemberData.load(files)
      lifetime.own(files)
      return data
    } catch (error) {
      await files.close()
      const isLocked = error instanceof StorageError && error.code === 'LOCKED'
      if (!isLocked || environment.now() >= deadline) throw error
    }
    waiting.report('another process to release its directory')
    await lifetime.sleep(settings.node.tickMs)
  }
}

function toMember<Result>(
  node: RaftNode<Result>,
  supervisor: Supervisor,
  { self, lifetime }: Parts,
  closing: AbortController,
): Member<Result> {
  const close = async (): Promise<void> => {
    const isFirst = !lifetime.signal.aborted && !closing.signal.aborted
    closing.abort(new RaftError('STOPPED', 'the member is closing'))
    if (isFirst)
      await supervisor.resign().then(
        () => lifetime.end(null),
        (error: Error) => lifetime.end(error),
      )
    const failure = await lifetime.stopped
    if (isFirst && failure !== null && !isRemoval(failure)) throw failure
  }
  const leave = async (waiting: Waiting = {}): Promise<void> => {
    await supervisor.remove(self, waiting).catch((error: unknown) => {
      // The node may learn of its removal before a reply tells of it.
      if (!isRemoval(error)) throw error
    })
    lifetime.end(new RaftError('REMOVED', `${self.id} has left the cluster`))
    await lifetime.stopped
  }
  const remove = async (id: NodeId, waiting: Waiting = {}): Promise<void> => {
    if (id === self.id) return await leave(waiting)
    const { peers, removed } = node.status().membership
    const peer = [...peers, ...removed].find((each) => each.id === id)
    if (peer === undefined)
      throw new RaftError('MEMBERSHIP_CHANGE_REFUSED', `no member has the id ${id}`)
    await supervisor.remove(peer, waiting)
  }
  return { node, stopped: lifetime.stopped, remove, leave, close, [Symbol.asyncDispose]: close }
}

function isRemoval(error: unknown): boolean {
  return error instanceof RaftError && error.code === 'REMOVED'
}
