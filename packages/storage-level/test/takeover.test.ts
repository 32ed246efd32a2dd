import { appendFile, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { OWNER_PREFIX, WriteGuard } from '../src/leveldb/write-guard.ts'

test('a write fails if another process takes over the directory while it is in flight', async () => {
  const location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  onTestFinished(() => rm(location, { recursive: true }))
  await writeFile(join(location, 'CURRENT'), 'MANIFEST-000002\n')
  await writeFile(join(location, 'MANIFEST-000002'), '')
  const guard = new WriteGuard(location)
  await guard.acquire()
  const write = () => appendFile(join(location, '000003.log'), 'record')
  await guard.write({ write }, false)

  const owner = (await readdir(location)).find((name) => name.startsWith(OWNER_PREFIX))!
  const overtaken = { write: () => rm(join(location, owner)).then(write) }
  await expect(guard.write(overtaken, false)).rejects.toThrow('opened by another process')
})
