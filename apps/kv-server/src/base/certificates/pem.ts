/** Parses PEM (RFC 7468) and DER files. */
import { decodeText } from '../text/text-file.ts'

export interface Block {
  /** The PEM label, such as `CERTIFICATE`. Null for DER input. */
  readonly label: string | null
  readonly der: Uint8Array
  /** Whether the key is encrypted with a passphrase (RFC 1421). */
  readonly isEncrypted: boolean
  /** Whether the END line is missing. */
  readonly isTruncated: boolean
}

const FORM = /-----BEGIN ([A-Z0-9 ]+)-----([\s\S]*?)(-----END \1-----|(?=-----BEGIN )|$)/g
/** Matches the headers in legacy PEM keys. */
const HEADERS = /^\s*(?:[\w-]+:.*\n)+/

/**
 * Parses a PEM or DER file into blocks. Returns an empty array for any other format. Throws if the
 * text encoding is unsupported.
 */
export function blocksIn(bytes: Uint8Array): readonly Block[] {
  if (isDer(bytes)) return [{ label: null, der: bytes, isEncrypted: false, isTruncated: false }]
  return [...decodeText(bytes).matchAll(FORM)].map(([, label = '', body = '', end]) => ({
    label,
    der: new Uint8Array(Buffer.from(body.replace(HEADERS, ''), 'base64')),
    isEncrypted: label.startsWith('ENCRYPTED') || /^\s*Proc-Type:.*ENCRYPTED/.test(body),
    isTruncated: end === '',
  }))
}

/** Whether the input is exactly one DER sequence (X.690). */
function isDer(bytes: Uint8Array): boolean {
  const [tag, first = 0] = bytes
  if (tag !== 0x30) return false
  const head = first < 0x80 ? 2 : first - 0x80 + 2
  const length =
    first < 0x80 ? first : bytes.subarray(2, head).reduce((sum, byte) => sum * 0x100 + byte, 0)
  return head + length === bytes.length
}
