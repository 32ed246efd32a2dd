/**
 * Tests snapshot downloads. A browser considers a download complete once it receives Content-Length
 * bytes, so the server must verify the snapshot before sending the last bytes.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { ClientError, Code } from '@coracle/etcd-client'
import { Backups } from '../../src/console/backups.ts'
import type { Caller } from '../../src/console/operations/operation.ts'

const CONTENT = Buffer.alloc(1024, 'content')
const DIGEST = createHash('sha256').update(CONTENT).digest()

/** Downloads a backup from a member that sends {@link CONTENT} and the given digest. */
async function download(digest: Uint8Array, list = async () => {}): Promise<Buffer> {
  async function* stream() {
    yield { blob: CONTENT.subarray(0, 512), remaining_bytes: 512 }
    yield { blob: CONTENT.subarray(512), remaining_bytes: 0 }
    yield { blob: digest, remaining_bytes: 0 }
  }
  const backups = new Backups()
  const { url } = await backups.start({
    etcd: { raw: { stream }, members: { list } },
  } as unknown as Caller)
  const server = createServer((_request, response) => {
    backups.download(url, response).catch(() => response.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
    return Buffer.from(await response.arrayBuffer())
  } finally {
    server.close().closeAllConnections()
  }
}

test('completes the download if the digest matches', async () => {
  expect(await download(DIGEST)).toEqual(Buffer.concat([CONTENT, DIGEST]))
})

test('aborts the download on a digest mismatch', async () => {
  await expect(download(Buffer.alloc(32))).rejects.toThrow(/terminated|fetch failed/)
})

test('rejects a member without a quorum', async () => {
  const list = () =>
    Promise.reject(new ClientError({ code: Code.UNAVAILABLE, message: 'no leader' }))
  await expect(download(DIGEST, list)).rejects.toThrow('its data may be stale')
})
