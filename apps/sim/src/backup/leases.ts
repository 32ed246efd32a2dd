/** A client that grants and revokes leases, and the rules for restoring them. */
import type { Lease } from '@coracle/kv-state-machine'
import type { Dependencies } from './dependencies.ts'
import { type State, VOLATILE } from './history.ts'

const KEYS = 4
const SHORT_TTL = 3
/** Longer than any run. */
const LONG_TTL = 3_600
/** The TTL of a restored lease that ended before the agent could read its TTL. */
const FALLBACK_TTL = 60

export class Leases {
  readonly #deployment: Dependencies
  /** All acknowledged grants, including those before a restore. */
  readonly #granted = new Map<bigint, { readonly ttl: number; mayHaveEnded: boolean }>()

  constructor(deployment: Dependencies) {
    this.#deployment = deployment
  }

  /** Revokes a lease, or grants one and usually attaches a key to it. */
  async change(): Promise<void> {
    const deployment = this.#deployment
    const { world, history } = deployment
    const { random } = world
    if (this.#granted.size > 0 && random.chance(0.3)) {
      const [id, lease] = random.pick([...this.#granted])
      lease.mayHaveEnded = true
      world.record('lease: revoke', `${id}`)
      await deployment.call(history, (client) => client.leases.revoke(id))
      return
    }
    const ttl = random.pick([SHORT_TTL, LONG_TTL])
    const lease = await deployment.call(history, (client) => client.leases.grant(ttl))
    if (lease === null) return
    this.#granted.set(lease.id, { ttl: lease.ttl, mayHaveEnded: ttl === SHORT_TTL })
    world.record('lease: grant', `${lease.id} for ${ttl} s`)
    if (random.chance(0.3)) return
    const key = drawVolatileKey(deployment)
    await deployment.write({ put: key, value: 'leased', lease: lease.id })
  }

  /** Describes the first rule that the restored leases break. Null if there is none. */
  compare({ pairs }: State, leases: readonly Lease[]): string | null {
    for (const [key, { lease }] of pairs)
      if (lease !== 0n && !leases.some(({ id }) => id === lease)) return `lacks the lease of ${key}`
    for (const { id, ttl, remainingTtl } of leases) {
      const granted = this.#granted.get(id)
      if (granted === undefined) continue
      const isExpected = ttl === granted.ttl || (granted.mayHaveEnded && ttl === FALLBACK_TTL)
      if (!isExpected || remainingTtl !== ttl) return `has a wrong TTL for lease ${id}`
    }
    return null
  }
}

export function drawVolatileKey({ world }: Dependencies): string {
  return `${VOLATILE}${world.random.whole(1, KEYS)}`
}
