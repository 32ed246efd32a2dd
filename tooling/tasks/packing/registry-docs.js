/** Converts the documents from installation by `vendor` to installation from npm. */

/** This page keeps its `vendor` commands, for unreleased commits. */
export const LIBRARY_GUIDE = 'apps/docs/core/installing.md'

const VENDOR_COMMAND = /\$\(npx -y pnpm@12 -C \.\.\/coracle vendor ([^)]+)\)/g
const NEEDS_CLONE =
  /\.\.\/coracle(?![\w.-]\w)|\[[^\]]*(clone|checkout)[^\]]*\]\([^)]*installing\.md/
const UNPUBLISHED = /not\s+(yet\s+)?(published\s+(to|on)|on\s+npm)/

/** A space in a phrase also matches a line break. */
const PHRASES = [
  ['[a local clone](', '[npm]('],
  [', with the clone at `../coracle`', ''],
  [' next to [your Coracle checkout](../docs/core/installing.md)', ''],
  ['npx -y pnpm@12 -C ../coracle coracle', 'npx -y @coracle/server'],
  [' `-C` sets the working directory to the Coracle checkout, so use absolute file paths.', ''],
  [
    'The server is not published to a registry, so install it from Git or from a tarball.',
    'Run `npm install --global @coracle/server`, or install it from Git or from a tarball.',
  ],
  [
    'The `@coracle/…` packages are not published to a registry, so install them only from a clone of this repository.',
    'Install the [packages](choosing.md) that you import, all with the same version:\n\n```sh\n' +
      'npm install @coracle/raft-core @coracle/storage-level @coracle/transport-tcp @coracle/kv-state-machine\n```',
  ],
]

/**
 * Returns the converted text of a page. Throws if it still assumes that nothing is published.
 * @param {string} page The path from the repository's root.
 * @param {string} text
 */
export function forRegistry(page, text) {
  for (const [phrase, replacement] of PHRASES) {
    const pattern = phrase.replaceAll(/[.()[\]]/g, '\\$&').replaceAll(' ', '\\s+')
    text = text.replaceAll(new RegExp(pattern, 'g'), replacement)
  }
  const keepsVendor = page === LIBRARY_GUIDE
  if (!keepsVendor)
    text = text.replaceAll(VENDOR_COMMAND, (_, names) => names.replaceAll(/\S+/g, '@coracle/$&'))
  const [left] = UNPUBLISHED.exec(text) ?? (keepsVendor ? null : NEEDS_CLONE.exec(text)) ?? []
  if (left === undefined) return text
  throw new Error(
    `${page} cannot be switched to the registry: reword "${left}", or add the phrase to registry-docs.js`,
  )
}
