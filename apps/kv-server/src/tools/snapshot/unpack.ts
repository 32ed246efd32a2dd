/**
 * Extracts a snapshot from a gzip file, a zip file (as written by k3s and RKE) or a pipe. The
 * format is detected from the content.
 */
import { on } from 'node:events'
import { createReadStream, createWriteStream } from 'node:fs'
import { rename, stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { promisify } from 'node:util'
import { crc32, createGunzip } from 'node:zlib'
import { findFormat, findPacking } from '@coracle/cluster/internal'
import { SNAPSHOT_BLOCK_BYTES } from '@coracle/etcd-api/internal'
import { retryWhileBusy } from '@coracle/raft-core/internal'
import yauzl from 'yauzl'
import type { Scratch } from './scratch.ts'

/**
 * The maximum nesting depth of compressed files, as in `backup.zip.gz`. The limit guards against
 * recursive archives.
 */
const MAX_LAYERS = 3

/** Returns the path of the unpacked snapshot: either `path` or a copy in `scratch`. */
export async function unpack(path: string, scratch: Scratch): Promise<string> {
  let file = path
  if (!(await stat(path)).isFile()) {
    file = scratch.makePath('piped')
    await pipeline(
      path === '/dev/stdin' ? process.stdin : createReadStream(path),
      createWriteStream(file),
    )
  }
  for (let layer = 0; ; layer++) {
    const start = await readFirstBlock(file)
    if (start.length === 0) throw new Error('it is empty')
    const name = findPacking(start)
    if (name === undefined) return file
    if ((name !== 'gzip' && name !== 'zip') || layer === MAX_LAYERS)
      throw new Error(`it is packed with ${name}: unpack it first`)
    const to = scratch.makePath(`unpacked-${layer}`)
    await (name === 'zip' ? unzip : gunzip)({ from: file, to }).catch((cause: Error) => {
      throw new Error(`unpacking it as ${name} failed: ${cause.message}`, { cause })
    })
    file = to
  }
}

interface Paths {
  readonly from: string
  readonly to: string
}

function gunzip({ from, to }: Paths): Promise<void> {
  return pipeline(
    createReadStream(from),
    createGunzip({ chunkSize: 1 << 20 }),
    createWriteStream(to),
  )
}

/**
 * Extracts the snapshot from a zip file, ignoring other entries such as RKE or macOS metadata.
 * Entry names are not used as output paths, which prevents path traversal.
 */
async function unzip({ from, to }: Paths): Promise<void> {
  // Disable string decoding, because yauzl would otherwise reject absolute paths.
  const options = { lazyEntries: true, autoClose: false, decodeStrings: false }
  const zip = await promisify<string, yauzl.Options, yauzl.ZipFile>(yauzl.open)(from, options)
  const snapshots: string[] = []
  try {
    const entries = on(zip, 'entry', { close: ['end'] }) as AsyncIterable<[yauzl.Entry]>
    zip.readEntry()
    for await (const [entry] of entries) {
      const candidate = `${to}.entry`
      await pipeline(verified(zip, entry), createWriteStream(candidate))
      if (findFormat(await readFirstBlock(candidate)) !== undefined) {
        snapshots.push(entry.fileName)
        await retryWhileBusy(() => rename(candidate, to))
      }
      zip.readEntry()
    }
  } finally {
    zip.close()
  }
  if (snapshots.length === 0) throw new Error('it contains no snapshot')
  if (snapshots.length > 1)
    throw new Error(`it contains several snapshots; extract one of ${snapshots.join(', ')}`)
}

async function* verified(zip: yauzl.ZipFile, entry: yauzl.Entry): AsyncGenerator<Uint8Array> {
  if (entry.isEncrypted()) throw new Error(`${entry.fileName} is encrypted; extract it first`)
  const open = promisify<yauzl.Entry, AsyncIterable<Uint8Array>>(zip.openReadStream.bind(zip))
  let checksum = 0
  for await (const chunk of await open(entry)) {
    checksum = crc32(chunk, checksum)
    yield chunk
  }
  if (checksum !== entry.crc32) throw new Error(`${entry.fileName} has a wrong checksum`)
}

function readFirstBlock(path: string): Promise<Buffer> {
  return buffer(createReadStream(path, { end: SNAPSHOT_BLOCK_BYTES - 1 }))
}
