/**
 * Vitest turns each export into a getter of a dictionary-mode object, and each use of an import into
 * a property access. This plugin makes those accesses cheaper once a module has been evaluated.
 */
export function constantExports() {
  return {
    name: 'constant-exports',
    enforce: 'post',
    transform(code, id) {
      if (!id.endsWith('.ts') || /^export (let|var) /m.test(code)) return null
      return { code: `${code}\n;globalThis.settleExports?.(__vite_ssr_exports__)`, map: null }
    },
  }
}

export function settleExports(exports) {
  for (const [name, value] of Object.entries(exports))
    // In an import cycle, a re-exported value may not exist yet.
    if (value !== undefined) Object.defineProperty(exports, name, { value, writable: true })
  // V8 gives an object fast properties when it is used as a prototype.
  for (const _ in Object.create(exports)) break
}
