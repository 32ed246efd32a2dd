import type { Report as NodesReport, Tally } from '@coracle/simulator'

/** The result of one simulation run. */
export interface Report extends Omit<NodesReport, 'plan' | 'story' | 'tally'> {
  readonly plan: object
  readonly tally: Pick<Tally, 'virtualMs' | 'messages' | 'lives' | 'acknowledged' | 'reads'>
}
