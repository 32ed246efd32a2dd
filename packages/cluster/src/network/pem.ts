/** Reads PEM files (RFC 7468) as people save them. */
import { isDistrusted } from './trust-settings.ts'

export interface PemBlock {
  /** The type, such as `CERTIFICATE`. */
  readonly label: string
  readonly der: Uint8Array
  /** The block in the strict form that OpenSSL needs. It ignores an indented block, for example. */
  readonly text: string
  /** Whether the key is encrypted with a passphrase (RFC 1421). */
  readonly isEncrypted: boolean
  /** The number of the BEGIN line, from 1. */
  readonly line: number
}

/** Matches a block, or else the first line of DER content that no BEGIN line precedes. */
const BLOCK =
  /-----BEGIN ([A-Z0-9 ]+)-----([\s\S]*?)(-----END \1-----|(?=-----BEGIN )|$)|(?<=(?:^|\n)[ \t]*)MI[A-Za-z0-9+/]{58}/g
/** Byte order marks, and no-break and zero-width spaces in UTF-8. */
const INVISIBLE = /\xEF\xBB\xBF|\xFF\xFE|\xFE\xFF|\xC2\xA0|\xE2\x80\x8B/g
const COMMENT = /^[ \t]*#.*\n/gm
/** Matches the headers in legacy keys. */
const HEADERS = /^\s*(?:[ \t]*[\w-]+:.*\n)+/

/**
 * Returns the blocks of a file, whatever the text between them. As in OpenSSL, a block is disabled by text before
 * BEGIN on the same line, or by its trust settings. Throws a RangeError that names the line if a block is damaged,
 * or if all are disabled.
 */
export function readPem(bytes: Uint8Array): PemBlock[] {
  // A block is ASCII, so this also reads UTF-16, even if it was appended to a file in another encoding.
  const ascii = Buffer.from(bytes).toString('latin1').replaceAll('\0', '')
  const text = ascii.replaceAll(/\r\n?/g, '\n').replaceAll(INVISIBLE, '')
  const blocks: PemBlock[] = []
  let disabled: string | undefined
  let [line, position] = [1, 0]
  for (const { 0: matched, 1: label, 2: body = '', 3: end, index } of text.matchAll(BLOCK)) {
    const before = text.slice(position, index).split('\n')
    line += before.length - 1
    // Without an END line, the match includes the prefix of the next BEGIN line.
    const read = end === '' ? matched.slice(0, matched.lastIndexOf('\n') + 1) : matched
    const prefix = before.at(-1)?.trim()
    if (label === undefined) throw damaged(Math.max(1, line - 1), 'has no valid BEGIN line')
    if (prefix && /^-+$/.test(prefix)) throw damaged(line, 'has no valid BEGIN line')
    if (prefix) disabled ??= `line ${line} is disabled by the text before BEGIN`
    else if (end === '') throw damaged(line, 'has no valid END line')
    else {
      const block = toBlock(label, body.replaceAll(COMMENT, ''), line)
      if (label !== 'TRUSTED CERTIFICATE' || !isDistrusted(block.der)) blocks.push(block)
      else disabled ??= `line ${line} is disabled by its trust settings`
    }
    line += read.split('\n').length - 1
    position = index + read.length
  }
  if (blocks.length === 0 && disabled) throw new RangeError(`the PEM block at ${disabled}`)
  return blocks
}

/** Whether OpenSSL reads a block with this label as a certificate. */
export function isCertificateLabel(label: string): boolean {
  return /^(?:X509 |TRUSTED )?CERTIFICATE$/.test(label)
}

function toBlock(label: string, body: string, line: number): PemBlock {
  const base64 = body.replace(HEADERS, '')
  if (/[^A-Za-z0-9+/=\s]/.test(base64)) throw damaged(line, 'has a character that is not Base64')
  const der = Buffer.from(base64, 'base64')
  const headers = HEADERS.exec(body)?.[0].match(/\S.*/g) ?? []
  const lines = [
    `-----BEGIN ${label}-----`,
    ...(headers.length > 0 ? [...headers, ''] : []),
    ...(der.toString('base64').match(/.{1,64}/g) ?? []),
    `-----END ${label}-----\n`,
  ]
  const isEncrypted = label.startsWith('ENCRYPTED') || headers.join().includes('ENCRYPTED')
  return { label, der: new Uint8Array(der), text: lines.join('\n'), isEncrypted, line }
}

function damaged(line: number, flaw: string): RangeError {
  return new RangeError(`the PEM block at line ${line} ${flaw}: correct or delete the block`)
}
