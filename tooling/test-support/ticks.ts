/**
 * For members in the process of a test that must run in real time. Founding waits for several election
 * timeouts, so these are short. A request outlasts any election or slow disk that a busy machine causes.
 */
export const REAL_TICKS = { tickMs: 25, requestTimeoutTicks: 2_000 } as const
