import { type NodeId, RaftError, type RaftNode, startNode, type Waiting } from '@coracle/raft-core'
import { fileStorage } from '@coracle/storage-file'
import { noNetwork } from '../network/in-process.ts'
import { socketNetwork } from '../network/sockets.ts'
import { type MemberOptions, NO_ADDRESS, resolveSettings, type Settings } from '../options.ts'
import { parseRequest, type Reply, type Request } from '../protocol/messages.ts'
import { Contacts } from './contacts.ts'
import { loadIdentity } from './identity.ts'
import { Lifetime } from './lifetime.ts'
import { startListening } from './listening.ts'
import { Newcomer } from './newcomer.ts'
import type { Parts } from './parts.ts'
import { Supervisor } from './supervisor.ts'

/** A node whose membership is managed for it. */
export interface Member<Result = unknown> extends AsyncDisposable {
  /** The node, for proposals, reads and its status. The member disposes it. */
  readonly node: RaftNode<Result>

  /**
   * Resolves when the member has stopped and released its port and directory: with null after
   * `close`, with a `RaftError` of code `REMOVED` after its removal, else with the failure.
   */
  readonly stopped: Promise<Error | null>

  /**
   * Removes the member with this id permanently, for example one whose machine is gone. Works on
   * every member. Rejects with a `RaftError`: `MEMBERSHIP_CHANGE_REFUSED` for an unknown id or the
   * last member; `OUTCOME_UNKNOWN` after the request timeout, and then the call can be repeated.
   */
  remove(id: NodeId, options?: Waiting): Promise<void>

  /** Removes this member permanently, and closes it. Rejects as `remove` does. */
  leave(options?: Waiting): Promise<void>

  /** Hands leadership over and stops, but stays a member: for restarts. The same as disposal. */
  close(): Promise<void>
}

/** The timeout of a request to another member, in election timeouts. */
const REQUEST_TIMEOUTS = 3

/**
 * Starts a member, which founds a cluster, joins one, or returns to its own. Resolves when it has
 * caught up, and is a voter if the cluster needs one. It waits for its peers until `signal` aborts,
 * and logs for whom.
 *
 * Rejects with a TypeError or a RangeError for an invalid option; with `REMOVED` if the storage
 * belongs to a removed member; otherwise as `startNode` does.
 *
 * @example
 * await using member = await startMember({ stateMachine, address, founders, secret, location })
 * await member.node.propose(command)
 */
export async function startMember<Result>(options: MemberOptions<Result>): Promise<Member<Result>> {
  const { signal } = options
  signal?.throwIfAborted()
  const settings = resolveSettings(options)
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
): Promise<Member<Result>> {
  const { address, environment } = settings
  const isAlone = address === NO_ADDRESS
  const network = options.network ?? (isAlone ? noNetwork() : socketNetwork(options, settings))
  const { id, isEmpty, storage } = await loadIdentity(
    options.storage ?? lifetime.own(fileStorage({ location: options.location ?? '' })),
    environment,
  )
  let stage: { reply(request: Request): Reply | Promise<Reply> } = {
    reply: () => ({ state: 'starting' }),
  }
  const port = lifetime.own(
    network.attach({
      id,
      address,
      timeoutMs: REQUEST_TIMEOUTS * settings.electionMs,
      reply: async (text) => JSON.stringify(await stage.reply(parseRequest(text, settings.name))),
    }),
  )
  const contacts = new Contacts(port, settings, lifetime)
  const parts: Parts = { self: { id, address }, settings, lifetime, contacts }
  const transport = await startListening(port.transport)

  const newcomer = isEmpty ? new Newcomer(parts) : null
  stage = newcomer ?? stage
  const admission = await newcomer?.admission()
  const { signal } = lifetime
  const node = lifetime.own(
    await startNode({
      ...options,
      ...settings.node,
      ...admission,
      address,
      id,
      storage,
      transport,
      signal,
    }),
  )
  lifetime.spawn(node.stopped.then((cause) => lifetime.end(cause)))
  if (isAlone && node.status().membership.peers.length !== 1)
    throw new TypeError('the storage belongs to a cluster of several members: address is required')

  const supervisor = new Supervisor(node, parts)
  stage = supervisor
  await supervisor.start()
  return memberOf(node, supervisor, parts)
}

function memberOf<Result>(
  node: RaftNode<Result>,
  supervisor: Supervisor,
  { self, lifetime }: Parts,
): Member<Result> {
  const close = async (): Promise<void> => {
    const wasRunning = !lifetime.signal.aborted
    lifetime.end(null)
    const failure = await lifetime.stopped
    if (wasRunning && failure !== null) throw failure
  }
  const leave = async (waiting: Waiting = {}): Promise<void> => {
    await supervisor.remove(self, waiting).catch((error: unknown) => {
      // The node may learn of its removal before a reply tells of it.
      if (!(error instanceof RaftError && error.code === 'REMOVED')) throw error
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
