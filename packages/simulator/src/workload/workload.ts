import type { Model } from '@coracle/linearizability'
import type { DurableStateMachine, Environment, StateFiles, StateMachine } from '@coracle/raft-core'
import type { Random } from '../environment/random.ts'

/** An in-memory state machine with optional hooks for the simulator. */
export interface TestedMachine<Input, Output> extends StateMachine<Output> {
  /** Serves a read from the current state, bypassing the log. */
  query?(input: Input): Output
  /** Returns a deterministic state digest, which is compared between nodes at the same index. */
  digest?(): string
}

/** Workload parameters generated from the seed. */
export interface Load {
  /** Fraction of requests that are reads. */
  readonly reads: number
  /** Number of distinct keys. Fewer keys cause more contention. */
  readonly keys: number
  /** Maximum value length, in characters. */
  readonly maxValueLength: number
}

/** A state machine under test and its client request generator. */
export interface Workload<Input, Output> {
  /** Creates an empty state machine. Called every time a node starts. */
  open(): TestedMachine<Input, Output>
  /**
   * Creates a file-backed variant of the state machine, which some nodes use instead of `open`.
   * Both variants must use the same snapshot format. File corruption must be reported as a
   * StorageError. Default: none.
   */
  openOnFiles?(
    files: StateFiles,
    environment: Environment,
  ): TestedMachine<Input, Output> & DurableStateMachine<Output>
  /** Generates the next client request. `number` is a unique sequence number for the request. */
  draw(random: Random, load: Load, number: number): Input
  /**
   * Whether the input is a read to be served by `query`. By default, all inputs are proposed as
   * commands.
   */
  isRead?(input: Input): boolean
  encode(input: Input): Uint8Array
  /**
   * The model for the linearizability checker. If omitted, linearizability is not checked, but node
   * states are still compared.
   */
  readonly model?: Model<unknown, Input, Output>
}

/** A workload whose input and output types are opaque to the simulator. */
export type AnyWorkload = Workload<unknown, unknown>
