/**
 * Generators for random requests. They use only a few keys, so requests often affect each other.
 */
import * as fc from 'fast-check'
import type { KvCommand, Operation, RangeRequest, TxnRequest } from '../src/index.ts'
import { bytes } from './requests.ts'

// The test keys. They include a non-ASCII key, and a key that is a prefix of another.
const key = fc.constantFrom('a', 'aa', 'b', 'c', '\xff\x80').map(bytes)
const end = fc.constantFrom('', '', '', '\0', 'b', 'd', '\xff\xff').map(bytes)
const value = fc.constantFrom('', '1', '2', '\xfe').map(bytes)
const revision = fc.oneof(fc.constant(0), fc.integer({ min: -2, max: 40 }))
const small = fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, fc.integer({ min: 0, max: 20 }))
const rarely = fc.oneof({ weight: 3, arbitrary: fc.constant(false) }, fc.constant(true))

export const range: fc.Arbitrary<RangeRequest> = fc.record({
  key,
  rangeEnd: end,
  limit: fc.integer({ min: -1, max: 3 }),
  revision,
  sortOrder: fc.constantFrom('none', 'ascend', 'descend'),
  sortTarget: fc.constantFrom('key', 'version', 'create', 'mod', 'value'),
  keysOnly: rarely,
  countOnly: rarely,
  minModRevision: small,
  maxModRevision: small,
  minCreateRevision: small,
  maxCreateRevision: small,
})
const leaseId = fc.constantFrom(5n, -(2n ** 63n), 2n ** 63n - 1n)
const put = fc.record({
  key,
  value,
  lease: fc.oneof({ weight: 4, arbitrary: fc.constant(0n) }, leaseId),
  prevKv: fc.boolean(),
  ignoreValue: rarely,
  ignoreLease: rarely,
})
const del = fc.record({ key, rangeEnd: end, prevKv: fc.boolean() })
const compare = fc.record({
  key,
  rangeEnd: end,
  operator: fc.constantFrom('equal', 'greater', 'less', 'not-equal'),
  target: fc.oneof(
    fc.record({
      type: fc.constantFrom('version', 'create', 'mod'),
      value: fc.integer({ min: -1, max: 5 }),
    }),
    fc.record({ type: fc.constant('value'), value }),
    fc.record({ type: fc.constant('lease'), value: fc.constantFrom(0n, -1n, 5n) }),
  ),
})
const { txn } = fc.letrec<{ txn: TxnRequest; operation: Operation }>((tie) => ({
  txn: fc.record({
    compare: fc.array(compare, { maxLength: 2 }),
    success: fc.array(tie('operation'), { maxLength: 3 }),
    failure: fc.array(tie('operation'), { maxLength: 3 }),
  }),
  operation: fc.oneof(
    { maxDepth: 3, depthIdentifier: 'txn' },
    fc.record({ type: fc.constant('put'), request: put }),
    fc.record({ type: fc.constant('range'), request: range }),
    fc.record({ type: fc.constant('delete-range'), request: del }),
    fc.record({ type: fc.constant('txn'), request: tie('txn') }),
  ),
}))
const renewal = fc.integer({ min: 0, max: 8 })
const leaseCommand: fc.Arbitrary<KvCommand> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('lease-grant'),
      request: fc.record({ id: leaseId, ttl: fc.integer({ min: 1, max: 9 }) }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('lease-revoke'),
      request: fc.record({ id: leaseId, renewal }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('lease-renew'),
      request: fc.record({ ids: fc.array(leaseId, { maxLength: 3 }) }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('lease-checkpoint'),
      request: fc.record({
        checkpoints: fc.array(
          fc.record({ id: leaseId, renewal, remainingTtl: fc.integer({ min: 0, max: 9 }) }),
          { maxLength: 3 },
        ),
      }),
    }),
  },
)
export const command: fc.Arbitrary<KvCommand> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ type: fc.constant('put'), request: put }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('delete-range'), request: del }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('txn'), request: txn }) },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('compact'), request: fc.record({ revision }) }),
  },
  { weight: 4, arbitrary: leaseCommand },
)
