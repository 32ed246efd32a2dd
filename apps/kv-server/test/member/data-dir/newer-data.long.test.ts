/** Tests a rollback to this release from a later one that has written a newer format. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import { listTexts } from '../../support/direct-client.ts'
import { startCluster, type TestMember } from '../../support/members.ts'

const NEWER_FORMATS: readonly (readonly [RegExp, (bytes: Buffer) => Buffer | string])[] = [
  [/member\.json$/, (bytes) => bytes.toString().replace('"format": 1', '"format": 2')],
  [
    /manifest$/,
    (bytes) => {
      bytes.writeUInt32LE(2, 4)
      bytes.writeUInt32LE(crc32(bytes.subarray(4)), 0)
      return bytes
    },
  ],
  [/checkpoint-\d+$/, (bytes) => bytes.fill(Uint8Array.of(2, 0xfd), 4, 6)],
  [/segments-\d+$/, (bytes) => bytes.fill(Uint8Array.of(2, 0xfd), 4, 6)],
]

async function readFiles(directory: string): Promise<Map<string, string>> {
  const files = new Map<string, string>()
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isFile() && !/lock$/i.test(path)) files.set(path, await readFile(path, 'base64'))
  }
  return files
}

test('a member exits without changing a data directory that has a newer format', async () => {
  await using cluster = await startCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  await member.client.put('a', 'b')
  await member.client.defragment()
  await member.stop()
  const { dataDir } = member.plan
  for (const [name, toNewer] of NEWER_FORMATS) {
    const original = [...(await readFiles(dataDir))].filter(([path]) => name.test(path))
    for (const [path, bytes] of original)
      await writeFile(path, toNewer(Buffer.from(bytes, 'base64')))
    const before = await readFiles(dataDir)
    await expect(member.restart()).rejects.toThrow(/run the (newer version|version that wrote it)/)
    expect(await readFiles(dataDir)).toEqual(before)
    for (const [path, bytes] of original) await writeFile(path, bytes, 'base64')
  }
  await member.restart()
  expect((await listTexts(member.client, 'a')).get('a')).toBe('b')
})
