interface Host {
  readonly process?: { getBuiltinModule?(name: string): unknown }
}

/**
 * Loads a Node built-in module, or returns undefined in a browser. Unlike an import, this is
 * invisible to bundlers.
 */
export function builtinModule(name: `node:${string}`): unknown {
  return (globalThis as Host).process?.getBuiltinModule?.(name)
}
