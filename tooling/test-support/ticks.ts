/**
 * Raft timing options for tests that use real timers. The short tick interval speeds up cluster
 * bootstrap, which takes several election timeouts. The long request timeout prevents spurious
 * failures on a busy machine.
 */
export const REAL_TICKS = { tickMs: 25, requestTimeoutTicks: 2_000 } as const
