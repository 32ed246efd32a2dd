/** The members of an embedded cluster with their disks and their network. */
import { bootstrapMembership, type Environment } from '@coracle/raft-core'
import { type MemoryDisk, memoryDisk } from '@coracle/storage-memory'
import { type MemoryNetwork, memoryNetwork } from '@coracle/transport-memory'
import type { ForwardedAnswer, ForwardedCall } from '../services/options/forwarding.ts'
import { sleep } from '../services/call/sleep.ts'
import { clusterId, type EtcdId, memberId, nodeIdOf } from '../protocol/ids.ts'
import {
  clientUrlsOf,
  CLUSTER_TOKEN,
  ELECTION_TICKS,
  type EmbeddedOptions,
  type Member,
  startMember,
} from './member.ts'

/** What a member keeps across restarts. */
export interface GroupSeat {
  readonly id: EtcdId
  readonly name: string
  readonly peerUrl: string
  readonly disk: MemoryDisk
  /** Where it listens: from its first start on, with the actual ports. */
  clientUrls: readonly string[]
  member: Member | null
  parts: readonly AsyncDisposable[]
}

type GroupOptions = EmbeddedOptions & { readonly environment: Environment }

/** An election takes 0.2 to 0.4 s. Members of one process pause together, so a pause causes none. */
const TICK_MS = 20
const SETTLE_TICKS = 100 * ELECTION_TICKS

/** Changes are made one after the other, and each resolves when the members have settled. */
export class MemberGroup {
  readonly seats: readonly GroupSeat[]
  readonly #options: GroupOptions
  readonly #network: MemoryNetwork
  #sides: readonly (readonly GroupSeat[])[]
  #lastChange: Promise<unknown> = Promise.resolve()
  #closed: Promise<void> | undefined

  constructor(size: number, options: GroupOptions) {
    const { environment, listen = [] } = options
    this.#options = options
    this.#network = memoryNetwork({ environment })
    this.seats = Array.from({ length: size }, (_, index) => {
      const name = `infra${index + 1}`
      const peerUrl = `http://${name}:2380`
      const id = memberId([peerUrl], CLUSTER_TOKEN)
      return { id, name, peerUrl, disk: memoryDisk(), clientUrls: listen, member: null, parts: [] }
    })
    this.#sides = [this.seats]
  }

  async leader(): Promise<GroupSeat> {
    await this.#change(() => {})
    const leader = this.seats.find(({ member }) => member?.node.status().role === 'leader')
    if (leader === undefined)
      throw new Error(
        'there is no leader without a majority: restart members, or heal the partition',
      )
    return leader
  }

  stop(seat: GroupSeat): Promise<void> {
    return this.#change(() => stop(seat))
  }

  restart(seat: GroupSeat): Promise<void> {
    return this.#change(() => stop(seat).then(() => this.#start(seat)))
  }

  partition(cutOff: readonly GroupSeat[]): Promise<void> {
    return this.#change(() => this.#cut(cutOff))
  }

  /** Makes all members run and reach each other. */
  restore(): Promise<void> {
    return this.#change(async () => {
      this.#cut([])
      for (const seat of this.seats) if (seat.member === null) await this.#start(seat)
    })
  }

  close(): Promise<void> {
    const stopAll = async (): Promise<void> => {
      for (const seat of this.seats) await stop(seat)
    }
    return (this.#closed ??= this.#change(stopAll))
  }

  async #change(action: () => void | Promise<void>): Promise<void> {
    if (this.#closed !== undefined) throw new Error('the cluster is closed')
    const change = this.#lastChange.then(action).then(() => this.#settle())
    this.#lastChange = Promise.allSettled([change])
    await change
  }

  async #start(seat: GroupSeat): Promise<void> {
    const storage = seat.disk.open()
    const transport = this.#network.transport(nodeIdOf(seat.id))
    const membership = bootstrapMembership(
      this.seats.map(({ id, peerUrl }) => ({ id: nodeIdOf(id), address: peerUrl })),
    )
    seat.parts = [transport, storage]
    seat.member = await startMember(
      { membership, storage, transport, tickMs: TICK_MS },
      {
        ...this.#options,
        cluster: { id: clusterId(this.seats.map(({ id }) => id)) },
        member: { id: seat.id },
        listen: seat.clientUrls,
        electionTimeoutMs: TICK_MS * ELECTION_TICKS,
        shutdownTimeoutMs: TICK_MS,
        forward: (call) => this.#forward(seat, call),
      },
    )
    seat.clientUrls = clientUrlsOf(seat.member)
  }

  async #forward(
    from: GroupSeat,
    { leader, path, request }: ForwardedCall,
  ): Promise<ForwardedAnswer | null> {
    const to = this.#sides
      .find((side) => side.includes(from))
      ?.find(({ id }) => nodeIdOf(id) === leader.id)
    return (await to?.member?.server.answerForwarded(path, request)) ?? null
  }

  #cut(cutOff: readonly GroupSeat[]): void {
    this.#sides = [true, false].map((isCutOff) =>
      this.seats.filter((seat) => cutOff.includes(seat) === isCutOff),
    )
    this.#network.heal()
    this.#network.partition(...this.#sides.map((side) => side.map(({ id }) => nodeIdOf(id))))
  }

  async #settle(): Promise<void> {
    for (let ticks = 0; !this.#sides.every(isSettled); ticks++) {
      if (ticks === SETTLE_TICKS)
        throw new Error(`the members did not agree on a leader within ${SETTLE_TICKS * TICK_MS} ms`)
      await sleep(this.#options.environment, TICK_MS)
    }
  }
}

async function stop(seat: GroupSeat): Promise<void> {
  const { member, parts } = seat
  seat.member = null
  seat.parts = []
  await member?.close()
  for (const part of parts) await part[Symbol.asyncDispose]()
}

function isSettled(side: readonly GroupSeat[]): boolean {
  const statuses = side
    .flatMap(({ member }) => member?.node.status() ?? [])
    .filter(({ removed }) => !removed)
  const voters = statuses[0]?.membership.voters ?? []
  const present = statuses.filter(({ id }) => voters.includes(id))
  if (2 * present.length <= voters.length) return statuses.every(({ leader }) => leader === null)
  const leading = statuses.find(({ role }) => role === 'leader')
  return statuses.every(({ leader, term }) => leader === leading?.id && term === leading.term)
}
