import { type Claim, MAX_CALLERS, type Request } from '../protocol/messages.ts'
import type { MemberContext } from './context.ts'

/**
 * How long a conflict warning stays active after the peer's last request. This exceeds the restart
 * backoff of process managers (up to five minutes), so the warning does not flap if the peer is in
 * a crash loop.
 */
const REMEMBERED_MS = 600_000

/**
 * Threshold for detecting a recovered or restored cluster. Both operations increase the term by a
 * large amount, whereas normal elections never reach this term in practice.
 */
const RAISED_TERM = 1_000_000

interface Conflict {
  readonly message: string
  readonly isOutweighing: boolean
  readonly untilMs: number
}

/**
 * Tracks peers that list this member in `founders` or `join` but have a different cluster ID. Such
 * a peer cannot start. The operator is warned, because this cluster may have been bootstrapped by
 * accident while the peer with the real data was down.
 */
export class ClusterIdConflicts {
  readonly #context: MemberContext
  readonly #byAddress = new Map<string, Conflict>()

  constructor(context: MemberContext) {
    this.#context = context
  }

  get warnings(): readonly string[] {
    return [...this.#current.values()].map(({ message }) => message)
  }

  /**
   * True if this cluster was probably bootstrapped by mistake: it started empty, while a
   * conflicting peer has data from a recovery or restore.
   */
  get isOutweighed(): boolean {
    return [...this.#current.values()].some(({ isOutweighing }) => isOutweighing)
  }

  note({ from, claim }: Request): void {
    const { clusterId } = this.#context.presence.sender
    if (from === undefined || clusterId === undefined) return
    if ((from.clusterId ?? clusterId) === clusterId) this.#byAddress.delete(from.address)
    else if (claim !== undefined) this.#add(from.address, claim)
  }

  #add(address: string, { lastIndex, origin }: Claim): void {
    const { settings, data } = this.#context
    const known = this.#current.get(address)
    if (known === undefined && this.#byAddress.size >= MAX_CALLERS) return
    // Prefer a restored peer's data only if its log is longer than the local log. Otherwise the
    // peer may just have an old backup of this cluster.
    const isBetter =
      origin === 'recovered' || (origin === 'restored' && lastIndex > data.last.index)
    const isOutweighing = isBetter && data.last.term < RAISED_TERM
    const message = describeClaim(address, origin, isOutweighing)
    const untilMs = settings.environment.now() + REMEMBERED_MS
    this.#byAddress.set(address, { message, isOutweighing, untilMs })
    if (message !== known?.message)
      settings.log({ level: 'error', type: 'other-cluster', message, fields: { address } })
  }

  get #current(): ReadonlyMap<string, Conflict> {
    const nowMs = this.#context.settings.environment.now()
    for (const [address, { untilMs }] of this.#byAddress)
      if (untilMs <= nowMs) this.#byAddress.delete(address)
    return this.#byAddress
  }
}

function describeClaim(address: string, origin: Claim['origin'], isOutweighing: boolean): string {
  const conflict = `${address} lists this member in founders or join, but has ${origin ?? 'existing'} data from another cluster`
  return isOutweighing
    ? `${conflict}. This cluster was bootstrapped empty, so this member is not ready. To keep the data of ${address}, stop all ` +
        `members of this cluster, move their directories aside, and start ${address} first. ` +
        'Otherwise start that member with an empty directory'
    : `${conflict}. That member cannot start: see its log for recovery steps`
}
