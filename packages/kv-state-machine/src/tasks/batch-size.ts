/**
 * Number of keys or changes that a task processes before yielding. A batch takes about 1 to 2 ms.
 */
export const BATCH_SIZE = 2_000
