/**
 * Raft timing options for tests that use real timers. The short tick interval speeds up cluster
 * bootstrap, which takes several election timeouts. The long request timeout prevents spurious
 * failures on a busy machine. Unless a test tolerates leader changes, it must call
 * `extendElectionTimeout` once a node with peers has started.
 */
export const REAL_TICKS = { tickMs: 25, requestTimeoutTicks: 2_000 } as const

/**
 * Raises the election timeout of a running node from 250 ms to the default of one second, so that a
 * slow disk or a busy machine does not cause a leader change.
 */
export async function extendElectionTimeout(node: {
  reconfigure(changes: { electionTicks: number }): Promise<unknown>
}): Promise<void> {
  await node.reconfigure({ electionTicks: 1_000 / REAL_TICKS.tickMs })
}
