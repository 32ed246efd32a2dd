import { expect, test } from 'vitest'
import { stream } from '../../src/conformance/applying.ts'
import { collect } from '../../src/conformance/check.ts'
import { decodeBackup, encodeBackup } from '../../src/node/backup/backup-format.ts'
import { read, text } from '../support/messages.ts'

test.each(['', 'state'])('a backup of %j keeps its position and its snapshot', async (state) => {
  const decoded: unknown[] = []
  const backup = await collect(encodeBackup({ term: 3, index: 7 }, stream([text(state)])))
  await decodeBackup(stream([backup]), async (position, chunks) => {
    decoded.push(position, read(await collect(chunks)))
  })
  expect(decoded).toEqual([{ term: 3, index: 7 }, state])
})
