/**
 * Terminates the process by rethrowing an unexpected rejection. Such a rejection indicates a bug in
 * the simulator.
 */
export function failSimulation(error: unknown): never {
  throw error
}
