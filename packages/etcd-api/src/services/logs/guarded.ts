/** Calls a log of the user's. It may be an async function, whose rejection would otherwise end the process. */
export function callGuarded(write: () => unknown, onFailure: () => void): void {
  try {
    const result = write()
    if (result instanceof Promise) result.catch(onFailure)
  } catch {
    onFailure()
  }
}
