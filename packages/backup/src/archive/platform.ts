/** The clock, randomness and I/O of backups and restores, which a simulation can replace. */
import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { pipeline } from 'node:stream'
import { createGunzip, createGzip } from 'node:zlib'
import type { Chunks } from '../base/bytes.ts'
import { type Clock, systemClock } from '../base/clock.ts'
import { spool } from '../base/spool.ts'
import { openLocation } from './location.ts'

export interface Platform {
  readonly clock: Clock
  readonly openLocation: typeof openLocation
  readonly spool: typeof spool
  /** Smaller buffer sizes, so that a simulation needs little data to cause a backlog. */
  readonly bufferSizes?: { readonly batchBytes: number; readonly fileBytes: number }
  /** Returns the contents of an encryption key file. Default: reads the file system. */
  readonly readKeyFile?: (path: string) => Promise<Buffer>
  hostname(): string
  /** Returns this many random bytes in hexadecimal. */
  randomHex(bytes: number): string
  gzip(chunks: Chunks): AsyncIterable<Uint8Array>
  gunzip(chunks: Chunks): AsyncIterable<Uint8Array>
}

/**
 * Use the fastest compression level. Higher levels need several times more CPU and make files only
 * about 10% smaller.
 */
const GZIP = { level: 1, chunkSize: 256 << 10 }

export const systemPlatform: Platform = {
  clock: systemClock,
  openLocation,
  spool,
  hostname,
  randomHex: (bytes) => randomBytes(bytes).toString('hex'),
  // zlib runs in the thread pool. The `pipeline` callbacks can ignore errors, because the output
  // stream also throws them.
  async *gzip(chunks) {
    yield* pipeline(chunks, createGzip(GZIP), () => {})
  },
  gunzip: (chunks) => pipeline(chunks, createGunzip({ chunkSize: GZIP.chunkSize }), () => {}),
}
