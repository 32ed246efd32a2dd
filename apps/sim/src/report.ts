import type { Report as NodesReport, Tally } from '@coracle/simulator'

/** The result of a seed, in the simulation of nodes and in that of replicas. */
export interface Report extends Omit<NodesReport, 'plan' | 'story' | 'tally'> {
  readonly plan: object
  readonly tally: Pick<Tally, 'virtualMs' | 'messages' | 'lives' | 'acknowledged' | 'reads'>
}
