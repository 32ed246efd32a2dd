/** Deterministic simulation of Raft clusters with fault injection, and scenario tests of the protocol. */
export { runScenario, ScenarioError } from './scenario/runner.ts'
export {
  type Report,
  simulate,
  type SimulateOptions,
  type Tally,
  type Violation,
} from './simulate.ts'
export { FAULTS, type Fault } from './environment/faults.ts'
export type { Plan } from './plan.ts'
export type { DiskConditions } from './disk/conditions.ts'
export type { NetworkConditions } from './network/virtual-network.ts'
export type {
  DiskView,
  Ending,
  Life,
  Observer,
  Property,
  Recorded,
  Renewal,
  Request,
  Violated,
  WorldView,
} from './observers/observer.ts'
export type * from './disk/under-test.ts'
export type * from './network/under-test.ts'
export type { Random } from './environment/random.ts'
export type { Load, TestedMachine, Workload } from './workload/workload.ts'
