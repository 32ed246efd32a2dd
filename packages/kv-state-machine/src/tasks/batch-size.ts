/** Keys or changes a task processes before yielding, which takes about 1 to 2 ms. */
export const BATCH_SIZE = 2_000
