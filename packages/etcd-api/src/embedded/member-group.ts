/** Manages an embedded cluster's members, disks and network. */
import { bootstrapMembership, type Environment } from '@coracle/raft-core'
import { sleep } from '@coracle/raft-core/internal'
import { type MemoryDisk, memoryDisk } from '@coracle/storage-memory'
import { type MemoryNetwork, memoryNetwork } from '@coracle/transport-memory'
import type { ForwardedAnswer, ForwardedCall } from '../services/options/forwarding.ts'
import { clusterId, type EtcdId, memberId, nodeIdOf } from '../protocol/ids.ts'
import {
  toClientUrls,
  CLUSTER_TOKEN,
  ELECTION_TICKS,
  type EmbeddedOptions,
  type Member,
  startMember,
} from './member.ts'

/** Member state that persists across restarts. */
export interface GroupSlot {
  readonly id: EtcdId
  readonly name: string
  readonly peerUrl: string
  readonly disk: MemoryDisk
  /** The listen addresses. Updated with the bound ports on first start. */
  clientUrls: readonly string[]
  member: Member | null
  parts: readonly AsyncDisposable[]
}

type GroupOptions = EmbeddedOptions & { readonly environment: Environment }

/**
 * The Raft tick interval, which gives an election timeout of 0.2 to 0.4 s. Such a short timeout is
 * safe because all members share one process, so a pause stops all of their timers too.
 */
const TICK_MS = 20
const SETTLE_TICKS = 100 * ELECTION_TICKS

/**
 * Manages the members of an embedded cluster. Operations run one at a time, and each waits until
 * leadership is stable.
 */
export class MemberGroup {
  readonly slots: readonly GroupSlot[]
  readonly #options: GroupOptions
  readonly #network: MemoryNetwork
  #sides: readonly (readonly GroupSlot[])[]
  #lastChange: Promise<unknown> = Promise.resolve()
  #closed: Promise<void> | undefined

  constructor(size: number, options: GroupOptions) {
    const { environment, listen = [] } = options
    this.#options = options
    this.#network = memoryNetwork({ environment })
    this.slots = Array.from({ length: size }, (_, index) => {
      const name = `infra${index + 1}`
      const peerUrl = `http://${name}:2380`
      const id = memberId([peerUrl], CLUSTER_TOKEN)
      return { id, name, peerUrl, disk: memoryDisk(), clientUrls: listen, member: null, parts: [] }
    })
    this.#sides = [this.slots]
  }

  async leader(): Promise<GroupSlot> {
    await this.#change(() => {})
    const leader = this.slots.find(({ member }) => member?.node.status().role === 'leader')
    if (leader === undefined)
      throw new Error(
        'there is no leader without a majority: restart members, or heal the partition',
      )
    return leader
  }

  stop(slot: GroupSlot): Promise<void> {
    return this.#change(() => stop(slot))
  }

  restart(slot: GroupSlot): Promise<void> {
    return this.#change(() => stop(slot).then(() => this.#start(slot)))
  }

  partition(cutOff: readonly GroupSlot[]): Promise<void> {
    return this.#change(() => this.#cut(cutOff))
  }

  /** Heals any partition and starts all stopped members. */
  restore(): Promise<void> {
    return this.#change(async () => {
      this.#cut([])
      for (const slot of this.slots) if (slot.member === null) await this.#start(slot)
    })
  }

  close(): Promise<void> {
    const stopAll = async (): Promise<void> => {
      for (const slot of this.slots) await stop(slot)
    }
    return (this.#closed ??= this.#change(stopAll))
  }

  async #change(action: () => void | Promise<void>): Promise<void> {
    if (this.#closed !== undefined) throw new Error('the cluster is closed')
    const change = this.#lastChange.then(action).then(() => this.#settle())
    this.#lastChange = Promise.allSettled([change])
    await change
  }

  async #start(slot: GroupSlot): Promise<void> {
    const storage = slot.disk.open()
    const transport = this.#network.transport(nodeIdOf(slot.id))
    const membership = bootstrapMembership(
      this.slots.map(({ id, peerUrl }) => ({ id: nodeIdOf(id), address: peerUrl })),
    )
    slot.parts = [transport, storage]
    slot.member = await startMember(
      { membership, storage, transport, tickMs: TICK_MS },
      {
        ...this.#options,
        cluster: { id: clusterId(this.slots.map(({ id }) => id)) },
        member: { id: slot.id },
        listen: slot.clientUrls,
        electionTimeoutMs: TICK_MS * ELECTION_TICKS,
        shutdownTimeoutMs: TICK_MS,
        forward: (call) => this.#forward(slot, call),
      },
    )
    slot.clientUrls = toClientUrls(slot.member)
  }

  async #forward(
    from: GroupSlot,
    { leader, path, request }: ForwardedCall,
  ): Promise<ForwardedAnswer | null> {
    const to = this.#sides
      .find((side) => side.includes(from))
      ?.find(({ id }) => nodeIdOf(id) === leader.id)
    return (await to?.member?.server.answerForwarded(path, request)) ?? null
  }

  #cut(cutOff: readonly GroupSlot[]): void {
    this.#sides = [true, false].map((isCutOff) =>
      this.slots.filter((slot) => cutOff.includes(slot) === isCutOff),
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

async function stop(slot: GroupSlot): Promise<void> {
  const { member, parts } = slot
  slot.member = null
  slot.parts = []
  await member?.close()
  for (const part of parts) await part[Symbol.asyncDispose]()
}

function isSettled(side: readonly GroupSlot[]): boolean {
  const statuses = side
    .flatMap(({ member }) => member?.node.status() ?? [])
    .filter(({ removed }) => !removed)
  const voters = statuses[0]?.membership.voters ?? []
  const present = statuses.filter(({ id }) => voters.includes(id))
  if (2 * present.length <= voters.length) return statuses.every(({ leader }) => leader === null)
  const leading = statuses.find(({ role }) => role === 'leader')
  return statuses.every(({ leader, term }) => leader === leading?.id && term === leading.term)
}
