interface Host {
  readonly process?: { getBuiltinModule?(name: string): unknown }
}

/** A module of Node, or undefined in a browser. Unlike an import, it is hidden from bundlers. */
export function builtinModule(name: `node:${string}`): unknown {
  return (globalThis as Host).process?.getBuiltinModule?.(name)
}
