/**
 * Loads a Node.js built-in module. Undefined in a browser. Code that only Node runs cannot use a
 * regular import either, because browsers load its entry point too.
 */
export const builtinModule: NodeJS.Process['getBuiltinModule'] | undefined =
  globalThis.process?.getBuiltinModule?.bind(globalThis.process)
