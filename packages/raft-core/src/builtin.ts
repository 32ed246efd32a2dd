interface Host {
  readonly process?: { getBuiltinModule?(name: string): unknown }
}

/**
 * Loads a Node.js built-in module, or returns undefined in a browser. A regular import cannot be
 * used, because browser bundlers would try to resolve it.
 */
export function builtinModule(name: `node:${string}`): unknown {
  return (globalThis as Host).process?.getBuiltinModule?.(name)
}
