/** Disk latency and failure settings. Probabilities are per write. */
export interface DiskConditions {
  readonly meanLatencyMs: number
  /** The probability that an append completes synchronously. */
  readonly immediateProbability: number
  readonly stallProbability: number
  readonly stallMs: number
  readonly failureProbability: number
  /** The probability of a transient checksum error on a read. */
  readonly corruption: number
}

export const HEALTHY: DiskConditions = {
  meanLatencyMs: 1,
  immediateProbability: 0,
  stallProbability: 0,
  stallMs: 0,
  failureProbability: 0,
  corruption: 0,
}
