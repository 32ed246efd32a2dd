/** Rethrows an unexpected rejection, which indicates a simulator bug, to terminate the process. */
export function failSimulation(error: unknown): never {
  throw error
}
