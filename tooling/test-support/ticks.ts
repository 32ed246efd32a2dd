/**
 * Timing options for in-process members that use real timers. Ticks are short because bootstrap
 * takes several election timeouts. The request timeout is long enough for elections and slow disks
 * on a busy machine.
 */
export const REAL_TICKS = { tickMs: 25, requestTimeoutTicks: 2_000 } as const
