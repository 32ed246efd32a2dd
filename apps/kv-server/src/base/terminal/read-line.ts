/** The one place in which lines of standard input are decoded, so that a file means the same to every command. */
import { detectEncoding, type Encoding } from '../text/text-file.ts'

const LINE_FEED: Readonly<Record<Encoding, Buffer>> = {
  'utf-8': Buffer.of(0x0a),
  'utf-16le': Buffer.of(0x0a, 0),
  'utf-16be': Buffer.of(0, 0x0a),
}

/** Only the first bytes of an input show its encoding. */
const encodings = new WeakMap<object, Encoding>()

/**
 * The next line of standard input in UTF-8, without a byte order mark and its line end, or null at the end. Bytes
 * that are not UTF-8 stay as they are. What follows the line stays there for the next reader: one pipe may bring a
 * password, and then a value or a transaction.
 */
export async function readLine(): Promise<Buffer | null> {
  const { stdin } = process
  if (stdin.readableEnded) return null
  const chunks: Buffer[] = []
  let encoding = encodings.get(stdin)
  for await (const chunk of stdin.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    encodings.set(stdin, (encoding ??= detectEncoding(chunk)))
    // A long line is joined once. In UTF-16, its line feed may begin in the chunk before.
    if (!chunks.slice(-2).some((each) => each.includes('\n'))) continue
    const bytes = Buffer.concat(chunks)
    const end = findUnit(bytes, LINE_FEED[encoding])
    if (end < 0) continue
    stdin.unshift(bytes.subarray(end + LINE_FEED[encoding].length))
    return decodeLine(bytes.subarray(0, end), encoding)
  }
  return encoding && chunks.length > 0 ? decodeLine(Buffer.concat(chunks), encoding) : null
}

/** In UTF-16, the bytes of a line feed may also be halves of two other characters. */
function findUnit(bytes: Buffer, unit: Buffer): number {
  let at = bytes.indexOf(unit)
  while (at > 0 && at % unit.length !== 0) at = bytes.indexOf(unit, at + 1)
  return at
}

function decodeLine(bytes: Buffer, encoding: Encoding): Buffer {
  const utf8 = encoding === 'utf-8' ? bytes : Buffer.from(new TextDecoder(encoding).decode(bytes))
  return Buffer.from(utf8.toString('latin1').replaceAll(/^\u00EF\u00BB\u00BF|\r$/g, ''), 'latin1')
}
