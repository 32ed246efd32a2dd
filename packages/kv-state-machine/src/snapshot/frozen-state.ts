import type { ClusterState } from '../cluster/cluster-state.ts'
import type { AuthState, KeptToken } from '../commands/auth-types.ts'
import type { StateCodec } from '../engine/checkpoint/state-codec.ts'
import { inOrder } from '../engine/index/leases.ts'
import type { MvccView } from '../engine/mvcc/mvcc-store.ts'
import type { IoScheduler } from '../tasks/scheduler.ts'
import { streamChanges } from './changes.ts'
import type { KvContents } from './contents.ts'
import { type KvState, readSnapshot, writeSnapshot } from './snapshot-codec.ts'

/** An immutable view of the entire state. */
export interface FrozenState {
  readonly view: MvccView
  readonly cluster: ClusterState
  readonly auth: AuthState
  readonly tokens: readonly KeptToken[]
}

/** Freezes the state. `view` can be an earlier view of its store. */
export function freezeState(
  { mvcc, cluster, auth }: KvState,
  view: MvccView = mvcc.freeze(),
): FrozenState {
  return { view, cluster, auth: auth.freeze(), tokens: auth.tokens.all() }
}

export function toContents(
  { view, cluster, auth }: FrozenState,
  scheduler: IoScheduler,
): KvContents {
  return {
    revision: view.revision,
    compactRevision: view.compactRevision,
    auth,
    alarms: cluster.alarms,
    leases: () => scheduler.run(inOrder(view.leases.leases)),
    changes: () => streamChanges(view, scheduler),
  }
}

/** Encodes a view of the state as snapshot chunks. */
export function encodeState(state: FrozenState, scheduler: IoScheduler): AsyncIterable<Uint8Array> {
  const { cluster, tokens, view } = state
  const { renewals } = view.leases
  return writeSnapshot(toContents(state, scheduler), { cluster, tokens, renewals }, scheduler)
}

export const KV_STATE_CODEC: StateCodec<KvState> = {
  freeze(state) {
    const frozen = freezeState(state)
    return {
      view: frozen.view,
      encode: (view, scheduler) => encodeState({ ...frozen, view }, scheduler),
    }
  },
  decode: readSnapshot,
}
