/** Test helpers for writing and reading in-memory bbolt files. */
import { type BoltBucket, boltMeter, type BoltSource, boltWriter, openBolt } from '../src/index.ts'

export interface TestBucket {
  readonly name: Uint8Array
  readonly entries: readonly (readonly [Uint8Array, Uint8Array])[]
}

export function sourceOf(bytes: Uint8Array): BoltSource {
  return {
    async read(buffer, offset, length, position) {
      const some = bytes.subarray(position, position + length)
      buffer.set(some, offset)
      return { bytesRead: some.length }
    },
  }
}

export function writeAll(buckets: readonly TestBucket[], pageSize: number): Uint8Array {
  const meter = boltMeter({ pageSize })
  for (const { name, entries } of buckets) {
    meter.startBucket(name.length)
    for (const [key, value] of entries) meter.add(key.length, value.length)
  }
  const size = meter.finish()
  const bytes = new Uint8Array(size.sizeBytes)
  const writer = boltWriter(size)
  let at = 0
  const take = (): void => {
    for (const page of writer.takePages()) {
      bytes.set(page, at)
      at += page.length
    }
  }
  for (const { name, entries } of buckets) {
    writer.startBucket(name)
    for (const [key, value] of entries) {
      writer.add(key, value)
      take()
    }
  }
  writer.finish()
  take()
  if (at !== bytes.length) throw new Error(`${at} bytes written, ${bytes.length} measured`)
  return bytes
}

/** Hex-encoded bucket contents. Nested buckets are represented as nested arrays. */
export type Content = readonly (readonly [string, string | Content])[]

export async function readAll(bytes: Uint8Array): Promise<Content> {
  const { root } = await openBolt(sourceOf(bytes), { sizeBytes: bytes.length })
  return contentOf(root)
}

export async function contentOf(bucket: BoltBucket): Promise<Content> {
  const content: [string, string | Content][] = []
  for await (const entries of bucket.entries())
    for (const { key, value, bucket: nested } of entries)
      content.push([hex(key), nested === null ? hex(value) : await contentOf(nested)])
  return content
}

export function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex')
}
