import { ClientError } from '@coracle/etcd-client'
import * as errors from '@coracle/etcd-protocol/errors'
import { expect, test } from 'vitest'
import { toFailure } from '../../src/console/operations/failure.ts'

test('every etcd error becomes a sentence without the server’s prefix', () => {
  const all = Object.values(errors).filter((each) => each instanceof errors.EtcdError)
  const messages = all.map((each) => toFailure(new ClientError(each)).message)
  expect(messages).toContain('Request timed out.')
  expect(messages.filter((each) => /etcdserver|mvcc|[^.]$/.test(each))).toEqual([])
})

test.each([
  ['requestTooLarge', 'invalid', '--max-request-bytes'],
  ['compacted', 'invalid', 'no longer available'],
  ['authFailed', 'invalid', 'password is incorrect'],
  ['noPasswordUser', 'invalid', 'password is incorrect'],
  ['invalidAuthToken', 'unauthenticated', 'session had expired'],
  ['tooManyRequests', 'unavailable', 'overloaded'],
] as const)('explains the error %s', (name, reason, text) => {
  expect(toFailure(new ClientError(errors[name]))).toMatchObject({
    reason,
    message: expect.stringContaining(text),
  })
})

test.each([
  [new ClientError(errors.noLeader), 'not-applied'],
  [new ClientError(errors.timeout, { outcome: 'unknown' }), 'unknown'],
  [new Error('unexpected'), 'unknown'],
])('the outcome of %s is %s', (error, outcome) => {
  expect(toFailure(error).outcome).toBe(outcome)
})
