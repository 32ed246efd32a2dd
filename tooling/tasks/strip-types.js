import { transformSync } from 'esbuild'

/**
 * Converts a TypeScript example to JavaScript for Node 20. Imports of `.mts` files become `.mjs`.
 * @param {string} code
 */
export function stripTypes(code) {
  const source = code.replaceAll(/(?<=from '\.\S+)\.mts'/g, ".mjs'")
  return transformSync(source, { loader: 'ts', target: 'node20' }).code
}
