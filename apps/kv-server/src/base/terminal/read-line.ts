/** Shared line reader, so that all commands decode stdin consistently. */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'

type Encoding = NonNullable<ReturnType<typeof getBOMEncoding>>

const LINE_FEED: Readonly<Record<Encoding, Buffer>> = {
  'utf-8': Buffer.of(0x0a),
  'utf-16le': Buffer.of(0x0a, 0),
  'utf-16be': Buffer.of(0, 0x0a),
}

/** The encoding of each input stream. Only its first line has the byte order mark. */
const encodings = new WeakMap<object, Encoding>()

/**
 * Reads one line from stdin and returns it as UTF-8, without the byte order mark or line ending.
 * Returns null at EOF. Invalid UTF-8 is returned unchanged.
 *
 * Does not consume input beyond the line. For example, `put` may read a password and then a value
 * from the same pipe.
 */
export async function readLine(): Promise<Buffer | null> {
  const { stdin } = process
  if (stdin.readableEnded) return null
  const chunks: Buffer[] = []
  let encoding = encodings.get(stdin)
  for await (const chunk of stdin.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    encodings.set(stdin, (encoding ??= getBOMEncoding(chunk) ?? 'utf-8'))
    // Concatenate the chunks only after a line feed arrives, to avoid quadratic copying. Search the
    // last two chunks, because a UTF-16 line feed may be split between them.
    if (!chunks.slice(-2).some((each) => each.includes('\n'))) continue
    const bytes = Buffer.concat(chunks)
    const end = findUnit(bytes, LINE_FEED[encoding])
    if (end < 0) continue
    stdin.unshift(bytes.subarray(end + LINE_FEED[encoding].length))
    return decodeLine(bytes.subarray(0, end), encoding)
  }
  return encoding && chunks.length > 0 ? decodeLine(Buffer.concat(chunks), encoding) : null
}

/**
 * Finds a code unit at an aligned offset. In UTF-16, a match at an odd offset would consist of
 * bytes from two different characters.
 */
function findUnit(bytes: Buffer, unit: Buffer): number {
  let at = bytes.indexOf(unit)
  while (at > 0 && at % unit.length !== 0) at = bytes.indexOf(unit, at + 1)
  return at
}

function decodeLine(bytes: Buffer, encoding: Encoding): Buffer {
  const decoder = new TextDecoder(encoding, { fatal: true })
  const utf8 = encoding === 'utf-8' ? bytes : Buffer.from(decoder.decode(bytes))
  return Buffer.from(utf8.toString('latin1').replaceAll(/^\u00EF\u00BB\u00BF|\r$/g, ''), 'latin1')
}
