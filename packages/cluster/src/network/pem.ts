/** Reads PEM files (RFC 7468) as people save them. */

export interface PemBlock {
  /** The type, such as `CERTIFICATE`. */
  readonly label: string
  /** The content. It is empty, and so invalid, if the END line is missing. */
  readonly der: Uint8Array
  /** The block in the strict form that OpenSSL needs. It ignores an indented block, for example. */
  readonly text: string
  /** Whether the key is encrypted with a passphrase (RFC 1421). */
  readonly isEncrypted: boolean
}

const BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----([\s\S]*?)(-----END \1-----|(?=-----BEGIN )|$)/g
/** A line that starts with `#`, possibly after spaces or a byte order mark. */
const COMMENT = /^[^!-~\n]*#.*/gm
/** Matches the headers in legacy keys. */
const HEADERS = /^\s*(?:[ \t]*[\w-]+:.*\n)+/

/** Returns the blocks of a file, whatever the text around them. */
export function readPem(bytes: Uint8Array): PemBlock[] {
  // A block is ASCII, so this also reads UTF-16, even if it was appended to a file in another encoding.
  const ascii = Buffer.from(bytes).toString('latin1').replaceAll('\0', '')
  return [...ascii.replaceAll(/\r\n?/g, '\n').replaceAll(COMMENT, '').matchAll(BLOCK)].map(
    ([, label = '', body = '', end]) => {
      const der = Buffer.from(end === '' ? '' : body.replace(HEADERS, ''), 'base64')
      const headers = HEADERS.exec(body)?.[0].match(/\S.*/g) ?? []
      const lines = [
        `-----BEGIN ${label}-----`,
        ...(headers.length > 0 ? [...headers, ''] : []),
        ...(der.toString('base64').match(/.{1,64}/g) ?? []),
        `-----END ${label}-----\n`,
      ]
      const isEncrypted = label.startsWith('ENCRYPTED') || headers.join().includes('ENCRYPTED')
      return { label, der: new Uint8Array(der), text: lines.join('\n'), isEncrypted }
    },
  )
}
