import { startNode } from '@coracle/raft-core'
import { checkFunction, checkObject } from '@coracle/raft-core/checks'
import { noNetwork } from '../network/in-process.ts'
import { socketNetwork } from '../network/sockets.ts'
import { type MemberOptions, NO_ADDRESS, resolveSettings, type Settings } from '../options.ts'
import { parseRequest, type Replies, type Reply, type Request } from '../protocol/messages.ts'
import { streamBackup } from './backup.ts'
import { Contacts } from './contacts.ts'
import { shutdownOperations } from './shutdown.ts'
import { lead } from './lead.ts'
import { Lifetime } from './lifetime.ts'
import { Links } from './links.ts'
import { startListening } from './listening.ts'
import type { RunningMember } from './member.ts'
import { Monitor } from './monitor.ts'
import { Bootstrap } from './bootstrap.ts'
import { openData, openSpace } from './open-data.ts'
import type { MemberContext } from './context.ts'
import { Presence } from './presence.ts'
import { RejoinCheck } from './rejoin-check.ts'
import { Supervisor } from './supervisor.ts'

/** Peer request timeout, in election timeouts. */
const REQUEST_TIMEOUTS = 3

/**
 * Starts a member, which bootstraps, joins or rejoins a cluster. Resolves once the member has
 * caught up and, if the cluster needs another voter, been promoted. Waits for peers until `signal`
 * aborts, and logs what it is waiting for.
 *
 * Rejects with a TypeError or RangeError for an unknown or invalid option, with `REMOVED` if the
 * member was removed, or with `WRONG_STORAGE` if the storage is a copy of a running member's or
 * belongs to a different cluster from its contacts. Errors from `startNode` are propagated.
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
  const network =
    options.network ?? (isAlone ? noNetwork() : await socketNetwork(options, settings))
  const space = openSpace(options, settings, lifetime)
  const data = await openData(options, settings, lifetime, space)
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
  const context: MemberContext = {
    self,
    settings,
    lifetime,
    data,
    space,
    presence,
    contacts,
    links,
  }

  const bootstrap = data.isEmpty ? new Bootstrap(context) : null
  const rejoinCheck = data.isEmpty || isAlone ? null : new RejoinCheck(context)
  stage = bootstrap ?? rejoinCheck ?? stage
  const admission = await bootstrap?.admission()
  const checked: Replies = (await rejoinCheck?.check()) ?? new Map()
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

  const supervisor = new Supervisor(node, context, checked)
  const monitor = new Monitor(node, context, supervisor)
  stage = supervisor
  // A new member always waits, because it has no local state to serve.
  if (settings.waitForMajority || data.isEmpty) await supervisor.settle()
  else {
    lifetime.spawn(supervisor.settle())
    const { commitIndex } = node.status()
    while (node.status().appliedIndex < commitIndex) await lifetime.sleep(settings.node.tickMs)
  }

  const closing = new AbortController()
  const snapshots = 'persist' in stateMachine ? stateMachine : data.storage
  return {
    node,
    ...shutdownOperations(node, supervisor, context, closing),
    health: () => monitor.health(),
    fetchHealth: (waiting = {}) => monitor.fetchHealth(waiting),
    backup: (how = {}) => streamBackup(node, snapshots, context, how),
    async lead(work, waiting = {}) {
      checkFunction('work', work)
      const ends = [signal, closing.signal, ...(waiting.signal ? [waiting.signal] : [])]
      await lead(node, context, work, AbortSignal.any(ends))
    },
  }
}
