/**
 * Interfaces that let the engine persist additional state, such as users and roles, as opaque data.
 */
import type { IoScheduler } from '../../tasks/scheduler.ts'
import type { MvccStore, MvccView } from '../mvcc/mvcc-store.ts'

/** A store plus any additional state persisted with it. */
export interface HasMvcc {
  readonly mvcc: MvccStore
}

/** A point-in-time view of the state. */
export interface EncodableState {
  readonly view: MvccView
  /** Encodes a snapshot of this state, using the key history from `view`. */
  encode(view: MvccView, scheduler: IoScheduler): AsyncIterable<Uint8Array>
}

/** Encodes and decodes the state in snapshot format. */
export interface StateCodec<State extends HasMvcc> {
  freeze(state: State): EncodableState
  /** Loads a snapshot into an empty store. */
  decode(
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    mvcc: MvccStore,
    scheduler: IoScheduler,
  ): Promise<State>
}
