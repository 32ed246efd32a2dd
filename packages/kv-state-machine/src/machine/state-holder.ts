import { AuthStore } from '../auth/auth-store.ts'
import { type ClusterState, EMPTY_CLUSTER } from '../cluster/cluster-state.ts'
import type { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import type { KvState } from '../snapshot/snapshot-codec.ts'

/**
 * Owns the replicated state. A snapshot can replace the state between commands, so the other
 * components keep a reference to the holder, and never to the state.
 */
export class StateHolder {
  #current: KvState
  #commandInProgress: Promise<void> | null = null
  /** Creates a store that a snapshot can be loaded into. */
  readonly emptyStore: () => MvccStore
  readonly #onReplaced: () => void

  constructor(emptyStore: () => MvccStore, onReplaced: () => void) {
    this.emptyStore = emptyStore
    this.#onReplaced = onReplaced
    this.#current = { mvcc: emptyStore(), cluster: EMPTY_CLUSTER, auth: new AuthStore() }
  }

  /** The current state. Its store has uncommitted changes while a command is in progress. */
  get current(): KvState {
    return this.#current
  }

  get mvcc(): MvccStore {
    return this.#current.mvcc
  }

  get auth(): AuthStore {
    return this.#current.auth
  }

  get cluster(): ClusterState {
    return this.#current.cluster
  }

  setCluster(cluster: ClusterState): void {
    this.#current = { ...this.#current, cluster }
  }

  /**
   * Resolves when the current long-running command completes, or null if there is none. Background
   * tasks must await this promise before modifying the store.
   */
  get commandInProgress(): Promise<void> | null {
    return this.#commandInProgress
  }

  /** Sets {@link commandInProgress} until the returned function is called. */
  beginLongCommand(): () => void {
    let end = (): void => {}
    this.#commandInProgress = new Promise((resolve) => (end = resolve))
    return () => {
      this.#commandInProgress = null
      end()
    }
  }

  /** Loads a snapshot into a new store. The current state keeps serving requests. */
  async load(read: (mvcc: MvccStore) => Promise<KvState>): Promise<KvState> {
    const { counts } = this.mvcc
    counts.isRestoring = true
    try {
      return await read(this.emptyStore())
    } finally {
      counts.isRestoring = false
    }
  }

  replace(state: KvState): void {
    this.#current = state
    this.#onReplaced()
  }
}
