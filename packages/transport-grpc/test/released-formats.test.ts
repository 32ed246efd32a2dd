import { format, testReleasedFormats } from '@coracle/tooling-vitest/released-formats'
import { Metadata } from '@grpc/grpc-js'
import { decodeFrame, splitBatch } from '../src/frame.ts'
import {
  agreedBatchBytes,
  helloMetadata,
  offersBulk,
  readBulkKeepaliveMs,
  readHello,
  readIncarnation,
  replyRejection,
  welcomeMetadata,
} from '../src/handshake.ts'
import { MESSAGES, SNAPSHOT } from '../src/service.ts'
import {
  decodeHeld,
  decodeSnapshotFrame,
  encodeChunk,
  encodeEnd,
  encodeHeld,
  encodeStart,
  type SnapshotFrame,
} from '../src/snapshot-frames.ts'
import { framed } from './nodes.ts'

const CLUSTER = 'küche'

const headersOf = (metadata: Metadata) => metadata.toHttp2Headers() as Record<string, string[]>

function encodeSnapshotFrame(frame: SnapshotFrame): Uint8Array {
  if (frame.kind === 'chunk') return encodeChunk(frame.bytes)
  return frame.kind === 'start' ? encodeStart(frame.offset) : encodeEnd(frame.totalBytes)
}

testReleasedFormats(import.meta.url, {
  'method paths': format({ sample: null, write: () => [MESSAGES.path, SNAPSHOT.path] }),
  'hello headers': format({
    sample: { from: 'a', incarnation: 'first', bulkKeepaliveMs: 250 },
    write: (hello) => headersOf(helloMetadata({ ...hello, cluster: CLUSTER, to: 'b' })),
    read(headers) {
      const metadata = Metadata.fromHttp2Headers(headers)
      return {
        from: readHello(metadata, CLUSTER, 'b'),
        incarnation: readIncarnation(metadata),
        bulkKeepaliveMs: readBulkKeepaliveMs(metadata),
      }
    },
  }),
  'welcome headers': format({
    sample: { bulk: true },
    write: (offers) => headersOf(welcomeMetadata(CLUSTER, 'b', 1, offers)),
    read(headers) {
      const metadata = Metadata.fromHttp2Headers(headers)
      return replyRejection(metadata, CLUSTER, 'b') ?? { bulk: offersBulk(metadata) }
    },
  }),
  'batch offer': format({
    sample: 1_000,
    write: (maxBatchBytes) =>
      headersOf(welcomeMetadata(CLUSTER, 'b', 1, { bulk: false, maxBatchBytes })),
    read: (headers) => agreedBatchBytes(Metadata.fromHttp2Headers(headers), Infinity),
  }),
  batch: format<Uint8Array[], Uint8Array>({
    sample: [Uint8Array.of(1), new Uint8Array(200).fill(7)],
    write: (payloads) => new Uint8Array(Buffer.concat(payloads.map(framed))),
    read: (batch) => splitBatch(batch).map(decodeFrame),
  }),
  'frames of a snapshot sender': format<SnapshotFrame[], Uint8Array[]>({
    sample: [
      { kind: 'start', offset: 2 ** 33 },
      { kind: 'chunk', bytes: new Uint8Array(200).fill(7) },
      { kind: 'end', totalBytes: 2 ** 33 + 200 },
    ],
    write: (frames) => frames.map(encodeSnapshotFrame),
    read: (frames) => frames.map(decodeSnapshotFrame),
  }),
  'frame of a snapshot receiver': format({
    sample: { bytes: 4, checksum: 5, base: Uint8Array.of(6) },
    write: encodeHeld,
    read: decodeHeld,
  }),
})
