/** The engine stores keys. What else belongs to the state, such as users, is opaque to it. */
import type { IoScheduler } from '../../tasks/scheduler.ts'
import type { Store, StoreView } from '../mvcc/store.ts'

/** A store, and whatever is saved with it. */
export interface HasStore {
  readonly store: Store
}

/** A state at one moment. */
export interface EncodableState {
  readonly view: StoreView
  /** The snapshot of this state with the changes of `view`. */
  encode(view: StoreView, scheduler: IoScheduler): AsyncIterable<Uint8Array>
}

/** Converts between a state and its snapshot. */
export interface StateCodec<State extends HasStore> {
  freeze(state: State): EncodableState
  /** Loads a snapshot into an empty store. */
  decode(
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    store: Store,
    scheduler: IoScheduler,
  ): Promise<State>
}
