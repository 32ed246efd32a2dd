/** Runs the shared transport of process `a`. The test controls the clock, and acts as the peers. */
import { Reader, Writer } from '../../src/codec/bytes.ts'
import type { Environment, Message, Peer, Transport, TransportHandlers } from '../../src/index.ts'
import type { Contact, Listener } from '../../src/shared-transport/dispatcher.ts'
import { GroupTransport } from '../../src/shared-transport/group-transport.ts'
import {
  decodePackets,
  encodePacket,
  envelope,
  type Generations,
  type Packet,
  Kind,
  NO_STAMP,
  writeTrailer,
} from '../../src/shared-transport/packets.ts'
import { share } from '../../src/shared-transport/shared-transport.ts'

interface ManualClock extends Environment {
  /** Runs the timers and the scheduled callbacks that are due within `ms`. */
  readonly advance: (ms: number) => void
  readonly countTimers: () => number
}

export function manualClock(): ManualClock {
  let timers: { readonly atMs: number; readonly run: () => void }[] = []
  let nowMs = 0
  function after(delayMs: number, run: () => void): () => void {
    const timer = { atMs: nowMs + delayMs, run }
    timers.splice(timers.findLastIndex(({ atMs }) => atMs <= timer.atMs) + 1, 0, timer)
    return () => void (timers = timers.filter((other) => other !== timer))
  }
  return {
    now: () => nowMs,
    random: () => 0.5,
    schedule: (turn) => void after(0, turn),
    after,
    every(intervalMs, beat) {
      const repeat = (): void => ((cancel = after(intervalMs, repeat)), beat())
      let cancel = after(intervalMs, repeat)
      return () => cancel()
    },
    advance(ms) {
      const endMs = nowMs + ms
      while (timers[0] !== undefined && timers[0].atMs <= endMs) {
        const timer = timers.shift()!
        nowMs = timer.atMs
        timer.run()
      }
      nowMs = endMs
    },
    countTimers: () => timers.length,
  }
}

export const peer = (id: string, address: string = id): Peer => ({ id, address })

type Body = Message | Uint8Array | number

interface Settings extends Partial<Record<'maxInflightBytes' | 'maxQueuedBytes', number>> {
  readonly maxPacedGroups?: number
  readonly listener?: Partial<Listener>
  readonly transport?: Partial<Transport>
}

interface GroupSettings {
  readonly name?: string
  readonly peers?: readonly Peer[]
  /** Null outside a group host. */
  readonly generation?: number | null
  readonly handlers?: Partial<TransportHandlers>
  readonly beforeStart?: (transport: GroupTransport) => void
}

interface Group {
  readonly transport: GroupTransport
  readonly messages: Message[]
  /** Peer events, such as `b down`. */
  readonly events: string[]
}

export interface ScriptedProcess extends ReturnType<typeof share> {
  readonly clock: ManualClock
  readonly sent: (Packet & { readonly to: string; readonly isUrgent: boolean })[]
  readonly contacts: Contact[]
  readonly warnings: string[]
  /** Each peer list that the underlying transport has received, as addresses. */
  readonly announced: string[][]
  /** The peers that do not reply to heartbeats. */
  readonly unresponsive: Set<string>
  readonly incoming: () => TransportHandlers
  readonly trailerOf: (id: string) => { session: number; wakes: number }
  /** Delivers a packet of the group `room`, or of `group`. */
  readonly receive: (
    from: string,
    kind: Kind,
    body?: Body,
    target?: { readonly group?: string; readonly generations?: Generations },
  ) => void
  /** Returns and forgets the groups' packets that were sent, such as `wake to b`. */
  readonly takeSent: () => string[]
  readonly exit: (...ids: string[]) => void
  readonly restart: (id: string) => void
  readonly join: (settings?: GroupSettings) => Promise<Group>
}

export function scriptedProcess({
  listener,
  transport,
  ...limits
}: Settings = {}): ScriptedProcess {
  const clock = manualClock()
  const sent: ScriptedProcess['sent'] = []
  const contacts: Contact[] = []
  const warnings: string[] = []
  const announced: string[][] = []
  const unresponsive = new Set<string>()
  const trailers = new Map<string, { session: number; wakes: number }>()
  let incoming: TransportHandlers
  const inner: Transport = {
    start: async (handlers) => void (incoming = handlers),
    setPeers: (peers) => void announced.push(peers.map(({ address }) => address)),
    send(message) {
      if (message.type !== 'propose') throw new Error('expected an envelope')
      const { to, groups, urgent } = message
      for (const packet of decodePackets(groups!)) {
        sent.push({ ...packet, to, isUrgent: urgent === true })
        const isHeartbeat = packet.kind === Kind.mark && new Reader(packet.body).u64() === 0
        if (isHeartbeat && !unresponsive.has(to)) clock.schedule(() => receive(to, Kind.echo, 0))
      }
    },
    async sendSnapshot() {},
    async [Symbol.asyncDispose]() {},
    ...transport,
  }
  const sharing = share(
    inner,
    { id: 'a', environment: clock, ...limits },
    { onContact: (contact) => contacts.push(contact), ...listener },
    (warning) => warnings.push(warning),
  )

  function trailerOf(id: string) {
    if (!trailers.has(id)) trailers.set(id, { session: 1, wakes: 0 })
    return trailers.get(id)!
  }

  const receive: ScriptedProcess['receive'] = (from, kind, body, target = {}) => {
    const packets = new Writer()
    packets.raw(encodePacket(kind, target.group ?? 'room', body, target.generations))
    if (kind === Kind.wake) trailerOf(from).wakes += 1
    writeTrailer(packets, { ...trailerOf(from), stamp: NO_STAMP })
    incoming.onMessage(envelope(from, 'a', packets.finish(), false))
  }

  return {
    ...sharing,
    clock,
    sent,
    contacts,
    warnings,
    announced,
    unresponsive,
    incoming: () => incoming,
    trailerOf,
    receive,
    takeSent() {
      clock.advance(0)
      return sent
        .splice(0)
        .filter(({ group }) => group !== '')
        .map(({ kind, to }) => `${Object.keys(Kind)[kind]} to ${to}`)
    },
    exit(...ids) {
      for (const id of ids) {
        unresponsive.add(id)
        incoming.onDown?.(id)
      }
    },
    restart(id) {
      unresponsive.delete(id)
      trailers.set(id, { session: trailerOf(id).session + 1, wakes: 0 })
      receive(id, Kind.echo, 0)
    },
    async join({ name = 'room', peers = ['a', 'b', 'c'].map((id) => peer(id)), ...own } = {}) {
      const hosted =
        typeof own.generation === 'number' ? { isHosted: true, generation: own.generation } : {}
      const group = new GroupTransport(name, sharing.state, hosted)
      const messages: Message[] = []
      const events: string[] = []
      own.beforeStart?.(group)
      group.setPeers(peers)
      await group.start({
        acceptsReordering: true,
        onMessage: (message) => messages.push(message),
        onSnapshot: async (message) => void messages.push(message),
        onUnreachable: (id) => events.push(`${id} unreachable`),
        onUp: (id) => events.push(`${id} up`),
        onDown: (id) => events.push(`${id} down`),
        ...own.handlers,
      })
      return { transport: group, messages, events }
    },
  }
}
