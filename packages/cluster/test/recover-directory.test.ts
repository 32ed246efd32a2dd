import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { recoverMember } from '../src/index.ts'

test('recoverMember leaves a missing or empty directory unchanged', async () => {
  const empty = await mkdtemp(join(tmpdir(), 'coracle-recover-'))
  onTestFinished(() => rm(empty, { recursive: true }))
  for (const location of [empty, join(empty, 'missing')])
    await expect(recoverMember({ location })).rejects.toMatchObject({
      code: 'RECOVERY_REFUSED',
      message: expect.stringContaining(location),
    })
  expect(await readdir(empty)).toEqual([])
})
