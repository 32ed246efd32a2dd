import {
  type RaftNode,
  type RunningNode,
  systemEnvironment,
  type Waiting,
} from '@coracle/raft-core'
import { assert } from '@coracle/raft-core/internal'
import type { Health } from '../../health.ts'
import type { MemberContext } from '../../member/context.ts'
import type { Member } from '../../member/member.ts'
import { notReady } from '../../member/monitor.ts'
import { startInThisThread } from '../../member/start-member.ts'
import type { MemberOptions } from '../../options.ts'
import type { ToMain, WorkerSetup } from '../shared/calls.ts'
import { SharedStatus } from '../shared/shared-status.ts'
import { SharedValue } from '../shared/shared-value.ts'
import { Streams } from '../shared/streams.ts'
import { EventQueue } from './event-queue.ts'
import { ProposalGate } from './proposal-gate.ts'
import {
  remoteSpace,
  restoreBuffers,
  shareChannel,
  shareNetwork,
  timeWrites,
} from './remote-options.ts'
import { remoteStateMachine } from './remote-state-machine.ts'
import { Watchdog } from './watchdog.ts'

/** Runs a member in the worker thread, and handles calls from the main thread. */
export class MemberHost {
  readonly #clock = systemEnvironment()
  readonly #main: ToMain
  readonly #setup: WorkerSetup
  readonly #streams: Streams
  readonly #events: EventQueue
  readonly #health: SharedValue<Health>
  #member: Member | undefined
  #watchdog: Watchdog | undefined
  #gate: ProposalGate | undefined

  constructor(main: ToMain, setup: WorkerSetup) {
    this.#main = main
    this.#setup = setup
    this.#streams = new Streams(main)
    this.#events = new EventQueue(main)
    this.#health = new SharedValue(setup.health)
    // The heartbeat runs until the thread is terminated, so a slow shutdown is not seen as a stall.
    const heartbeat = new SharedValue<number>(setup.heartbeat)
    const beat = (): void => heartbeat.write(this.#clock.now())
    beat()
    this.#clock.every(setup.tickMs, beat)
  }

  async start(waiting: Waiting): Promise<void> {
    const member = await startInThisThread(
      { ...this.#options(), ...waiting },
      {
        maySendProposals: (term) => this.#gate?.isOpen(term) ?? true,
        onNode: (node, context) => this.#serveNode(node, context),
      },
    )
    this.#member = member
    this.#publishHealth()
    this.#serveMember(member)
    const reportStop = (cause: Error | null): void => {
      this.#events.flush()
      this.#main.notify('stopped', cause && this.#main.errors.encode(cause))
    }
    // The main thread terminates this worker when it receives `stopped`. Delay that message, so
    // that the responses to `close` and `leave` are sent first.
    member.stopped.then((cause) => this.#clock.schedule(() => reportStop(cause)), reportStop)
  }

  #options(): MemberOptions<null> {
    const main = this.#main
    const events = this.#events
    const { options, has } = this.#setup
    const now = (): number => this.#clock.now()
    return {
      ...restoreBuffers(options),
      stateMachine: remoteStateMachine(main, this.#streams, this.#setup),
      copyCommands: false,
      space: remoteSpace(main),
      log: (event) => events.add(['log', event]),
      trace(event) {
        // A flush publishes the node's status to the main thread, and must run before the transport
        // sends any messages. In a single-voter cluster, the main thread uses that status to decide
        // whether its state is up to date. With an outdated status, a read could miss an entry that
        // a peer has already seen.
        main.requestFlush()
        if (has.trace) events.trace(event)
      },
      ...(has.wrapNetwork && { wrapNetwork: (network) => shareNetwork(network, main, now) }),
      ...(has.openChannel && { openChannel: shareChannel(main) }),
      ...(has.onWrite && {
        wrapStorage: (storage) => timeWrites(storage, now, (write) => events.add(['write', write])),
      }),
    }
  }

  #serveNode(node: RunningNode, context: MemberContext): void {
    const main = this.#main
    const { lifetime } = context
    const gate = (this.#gate = new ProposalGate(node, main, context))
    const watchdog = (this.#watchdog = new Watchdog(node, context, () => this.#events.drain()))
    const status = new SharedStatus(this.#setup.status)
    main.beforeFlush = () => status.write(node.status())
    main.serve({
      propose: (proposal, waiting) => gate.propose(proposal, waiting),
      read: (consistency, waiting) => node.read({ consistency, ...waiting }),
      readLog: (from) => node.readLog?.(from) ?? [],
      async snapshot(atLeast, waiting) {
        // The node's applied index can lag behind the main thread's. Wait until it catches up, so
        // that the snapshot includes every applied command.
        await node.read({ consistency: { atLeast }, ...waiting })
        return await node.snapshot(waiting)
      },
      reconfigure: (changes, waiting) =>
        watchdog.recovered.then(() => node.reconfigure(changes, waiting)),
      operate: ({ name, args, options, approval }, waiting) =>
        gate
          .operate(approval, (check) =>
            (node[name] as (...all: unknown[]) => Promise<unknown>)(...args, {
              ...options,
              ...waiting,
              // The other operations take several steps, so dropping one would leave them half done.
              ...(name === 'changeMembership' && check),
            }),
          )
          .finally(() => this.#publishHealth()),
      closeNode: () => node.close(),
    })
    lifetime.spawn(this.#reportChanges(node))
    lifetime.spawn(this.#publishEveryTick(context))
    lifetime.spawn(
      node.stopped.then((cause) => main.notify('nodeStopped', cause && main.errors.encode(cause))),
    )
  }

  #serveMember(member: Member): void {
    const gate = this.#gate
    assert(gate !== undefined, 'the node starts before the member')
    this.#main.serve({
      fetchHealth: async (_, waiting) => this.#qualify(await member.fetchHealth(waiting)),
      backup: (consistency) =>
        this.#streams.offer(abortOnReturn((signal) => member.backup({ consistency, signal }))),
      remove: ({ id, approval }, waiting) =>
        gate
          .operate(approval, () => member.remove(id, waiting))
          .finally(() => this.#publishHealth()),
      leave: ({ approval }, waiting) => gate.operate(approval, () => member.leave(waiting)),
      defragment: () => member.defragment?.(),
      retire: () => member.retire?.(),
      close: () => member.close(),
    })
  }

  /**
   * Notifies the main thread of status changes. Sends one notification at a time, so that
   * notifications do not accumulate while the main thread is blocked.
   */
  async #reportChanges(node: RaftNode): Promise<void> {
    for await (const _ of node.watch()) {
      this.#publishHealth()
      await this.#main.call('statusChanged', null)
    }
  }

  async #publishEveryTick({ lifetime, settings }: MemberContext): Promise<never> {
    for (;;) {
      await lifetime.sleep(settings.node.tickMs)
      this.#publishHealth()
      this.#main.requestFlush()
    }
  }

  #publishHealth(): void {
    if (this.#member === undefined) return
    this.#health.write(this.#qualify(this.#member.health()))
  }

  #qualify(health: Health): Health {
    const warning = this.#watchdog?.warning
    return warning ? notReady(health, warning) : health
  }
}

/** Wraps a stream so that calling `return()` on its iterator aborts a pending read. */
function abortOnReturn(
  open: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  return {
    [Symbol.asyncIterator]() {
      const closed = new AbortController()
      const chunks = open(closed.signal)[Symbol.asyncIterator]()
      return {
        next: () => chunks.next(),
        async return() {
          closed.abort()
          await chunks.return?.()
          return { done: true, value: undefined }
        },
      }
    },
  }
}
