const LINE_FEED = 0x0a

/**
 * The next line of standard input without its line feed, or null at the end. What follows stays there for
 * the next reader: one pipe may bring a password, and then a value or a transaction.
 */
export async function readLine(): Promise<Buffer | null> {
  const { stdin } = process
  if (stdin.readableEnded) return null
  const parts: Buffer[] = []
  for await (const chunk of stdin.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    const end = chunk.indexOf(LINE_FEED)
    parts.push(end < 0 ? chunk : chunk.subarray(0, end))
    if (end < 0) continue
    stdin.unshift(chunk.subarray(end + 1))
    break
  }
  return parts.length === 0 ? null : Buffer.concat(parts)
}
