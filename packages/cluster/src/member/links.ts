import type { Environment, Membership, NodeId, Peer, Transport } from '@coracle/raft-core'

/**
 * Stands between a node and its transport. It notes whom the node hears, leads to members that have
 * moved, and spares the connections between learners, which have nothing to tell each other.
 */
export class Links {
  /** The transport for the node. */
  readonly transport: Transport
  readonly #inner: Transport
  readonly #environment: Environment
  #peers: readonly Peer[] = []
  /** Only for `#peers`. */
  #heardAtMs = new Map<NodeId, number>()
  readonly #detours = new Map<NodeId, { readonly address: string; readonly untilMs: number }>()
  #spared = new Set<NodeId>()

  constructor(inner: Transport, environment: Environment) {
    this.#inner = inner
    this.#environment = environment
    this.transport = {
      start: (handlers) =>
        inner.start({
          ...handlers,
          onMessage: (message) => {
            if (this.#heardAtMs.has(message.from))
              this.#heardAtMs.set(message.from, environment.now())
            handlers.onMessage(message)
          },
        }),
      setPeers: (peers) => {
        this.#peers = peers
        this.#heardAtMs = new Map(peers.map(({ id }) => [id, this.#heardAtMs.get(id) ?? -Infinity]))
        this.#connect()
      },
      send: (message) => {
        // The other learner may have become a voter while this one was away.
        if (this.#spared.delete(message.to)) this.#connect()
        inner.send(message)
      },
      sendSnapshot: inner.sendSnapshot.bind(inner),
      [Symbol.asyncDispose]: () => inner[Symbol.asyncDispose](),
    }
  }

  /** The time since the last message of this member; infinite if there was none. */
  silentMs(id: NodeId): number {
    return this.#environment.now() - (this.#heardAtMs.get(id) ?? -Infinity)
  }

  spareLearners(self: NodeId, { learners, outgoing }: Membership): void {
    const idle = learners.filter((id) => !outgoing.includes(id))
    const spared = idle.includes(self) ? idle : []
    if (spared.length === 0 && this.#spared.size === 0) return
    this.#spared = new Set(spared)
    this.#connect()
  }

  /**
   * Reaches a member at this address for a while. Only a leader can change the address in the
   * membership, and after all members have moved there is none.
   */
  detour({ id, address }: Peer, forMs: number): void {
    const listed = this.#peers.find((peer) => peer.id === id)?.address
    const current = this.#detours.get(id)?.address ?? listed
    if (listed === undefined) return
    if (listed === address) this.#detours.delete(id)
    else this.#detours.set(id, { address, untilMs: this.#environment.now() + forMs })
    if (current !== address) this.#connect()
  }

  endExpiredDetours(): void {
    for (const [id, { untilMs }] of this.#detours) {
      if (untilMs > this.#environment.now()) continue
      this.#detours.delete(id)
      this.#connect()
    }
  }

  #connect(): void {
    this.#inner.setPeers(
      this.#peers
        .filter(({ id }) => !this.#spared.has(id))
        .map(({ id, address }) => ({ id, address: this.#detours.get(id)?.address ?? address })),
    )
  }
}
