import type { Model } from '@coracle/linearizability'
import type { DurableStateMachine, Environment, StateFiles, StateMachine } from '@coracle/raft-core'
import type { Random } from '../environment/random.ts'

/** A state machine in memory, with optional methods for the simulation beside its contract. */
export interface TestedMachine<Input, Output> extends StateMachine<Output> {
  /** Answers a read from the current state, without a command. */
  query?(input: Input): Output
  /** Equal for equal states: compared between nodes at the same index. */
  digest?(): string
}

/** The load that a seed determines. */
export interface Load {
  /** The share of reads among the inputs. */
  readonly reads: number
  /** The number of keys: the fewer, the more contention. */
  readonly keys: number
  /** The largest value, in characters. */
  readonly maxValueLength: number
}

/** A state machine under test, and the requests of its clients. */
export interface Workload<Input, Output> {
  /** Creates an empty state machine, for each life of each node. */
  open(): TestedMachine<Input, Output>
  /**
   * Creates the same state machine with its state in files, for each life of some nodes. Both kinds
   * exchange snapshots. It must report a corrupted file by a StorageError. Default: none.
   */
  openOnFiles?(
    files: StateFiles,
    environment: Environment,
  ): TestedMachine<Input, Output> & DurableStateMachine<Output>
  /** Draws the next input of a client. `number` is unique. */
  draw(random: Random, load: Load, number: number): Input
  /** Whether `query` answers this input; all others become commands. Default: none. */
  isRead?(input: Input): boolean
  encode(input: Input): Uint8Array
  /** The model for the linearizability checker. Default: none; the nodes must still agree. */
  readonly model?: Model<unknown, Input, Output>
}

/** A workload of any input and output, which the simulation only passes on. */
export type AnyWorkload = Workload<unknown, unknown>
