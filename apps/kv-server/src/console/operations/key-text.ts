/** Keys as the page shows them and takes them: text from which every byte can be told. */
import type { Key } from '@coracle/console/api'

export { formatKey } from '@coracle/etcd-protocol'

const SLASH = 0x2f

/** A backslash that starts no escape stands for itself. */
export function parseKey(text: Key): Buffer {
  const parts = text.split(/\\(\\|x[\da-fA-F]{2})/)
  return Buffer.concat(
    parts.map((part, at) =>
      at % 2 === 1 && part !== '\\' ? Buffer.from(part.slice(1), 'hex') : Buffer.from(part),
    ),
  )
}

/**
 * The child of `prefix` that holds `key`: the key itself, or its prefix up to the next slash. A slash at the
 * start of a key separates nothing.
 */
export function findChild(
  prefix: Uint8Array,
  key: Uint8Array,
): { readonly name: Uint8Array; readonly isPrefix: boolean } {
  const end = key.indexOf(SLASH, Math.max(prefix.length, 1)) + 1
  return { name: key.subarray(0, end || key.length), isPrefix: end > 0 }
}
