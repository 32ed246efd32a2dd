import { expect, test } from 'vitest'
import { passwords } from '../../../src/services/auth/passwords.ts'

const call = { cancelled: false }

test('an unchanged password gets a new hash if the cost has changed', async () => {
  await using cheap = passwords({ cost: 4, maxQueued: 10 })
  await using costly = passwords({ cost: 5, maxQueued: 10 })
  const hash = await cheap.hash('secret', call)
  expect(await cheap.rehash('secret', hash, call)).toBe(hash)
  expect(await costly.rehash('secret', hash, call)).toMatch(/^\$2.\$05\$/)
})
