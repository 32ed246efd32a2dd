import { expect, test } from 'vitest'
import { RaftError } from '../../src/errors.ts'
import { afterEffect } from '../../src/group-host/rules/effects.ts'

test('a call that has taken effect does not report no-effect if its next step is rejected', async () => {
  const cause = new RaftError('STOPPED', 'the node was disposed', { reason: 'no-effect' })
  const error = await afterEffect('the group was created', Promise.reject(cause)).catch((e) => e)
  expect(error).toMatchObject({ code: 'STOPPED', cause })
  expect(error).not.toHaveProperty('reason')
})

test('a stop with an unknown outcome is reported unchanged', async () => {
  const cause = new RaftError('STOPPED', 'the node was disposed')
  await expect(afterEffect('the group was created', Promise.reject(cause))).rejects.toBe(cause)
})
