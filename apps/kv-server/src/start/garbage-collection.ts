import * as nodeModule from 'node:module'

/**
 * Node 24 frees short-lived buffers by full collections, whose cost grows with the store: it starts one
 * after 64 MB of buffers, and a minor one only after 128 MB (nodejs/node#61967). This lowers the second
 * limit to 16 MB. Call it when the program is loaded, because V8 rejects code that was cached under
 * other flags.
 */
export function collectBuffersEarly(): void {
  if (!process.versions.node.startsWith('24.')) return
  const { flushCompileCache } = nodeModule as { readonly flushCompileCache?: () => void }
  const { setFlagsFromString } = process.getBuiltinModule('node:v8')
  flushCompileCache?.()
  setFlagsFromString('--scavenger-max-new-space-capacity-mb=4')
}
