/** Calls a user-supplied logger, catching both exceptions and promise rejections. */
export function callGuarded(write: () => unknown, onFailure: () => void): void {
  try {
    const result = write()
    if (result instanceof Promise) result.catch(onFailure)
  } catch {
    onFailure()
  }
}
