/**
 * Keys or changes per batch of a cooperatively scheduled task: one or two milliseconds of any work.
 */
export const BATCH_SIZE = 2_000
