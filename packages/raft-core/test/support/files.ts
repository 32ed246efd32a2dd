/**
 * Reads a text file relative to the package root. Uses the bundler, because this package cannot use
 * Node APIs.
 */
export async function textOf(path: string): Promise<string> {
  const file = decodeURIComponent(new URL(`../../${path}`, import.meta.url).pathname)
  const module = (await import(/* @vite-ignore */ `/@fs${file}?raw`)) as {
    readonly default: string
  }
  return module.default
}
