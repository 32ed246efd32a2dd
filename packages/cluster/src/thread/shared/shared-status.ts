import type { Membership, NodeStatus } from '@coracle/raft-core'
import { SharedValue } from './shared-value.ts'

export type StatusMemory = readonly [complete: SharedArrayBuffer, latest: SharedArrayBuffer]

/**
 * A node's status in shared memory. The membership can be large, so it is stored separately and
 * written only when it changes. Between changes, `read` returns the same membership object.
 */
export class SharedStatus {
  readonly memory: StatusMemory
  /** The full node status, including the membership. Written only when the membership changes. */
  readonly #complete: SharedValue<readonly [changes: number, NodeStatus]>
  readonly #latest: SharedValue<readonly [changes: number, Omit<NodeStatus, 'membership'>]>
  #membership: Membership | undefined
  #changes = 0

  constructor(memory?: StatusMemory) {
    this.#complete = new SharedValue(memory?.[0])
    this.#latest = new SharedValue(memory?.[1])
    this.memory = [this.#complete.memory, this.#latest.memory]
  }

  write(status: NodeStatus): void {
    const { membership, ...rest } = status
    if (membership !== this.#membership) this.#complete.write([++this.#changes, status])
    this.#membership = membership
    this.#latest.write([this.#changes, rest])
  }

  read(): NodeStatus {
    const [seen, latest] = this.#latest.read()
    const [changes, complete] = this.#complete.read()
    // If the membership changed between the two reads above, `latest` is outdated, so use
    // `complete`.
    return seen === changes ? { ...latest, membership: complete.membership } : { ...complete }
  }
}
