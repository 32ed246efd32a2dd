/** Every type of command, with field values that reveal a swap of two fields. */
import type { AuthRequest } from '../src/commands/auth-types.ts'
import type { Compare, KvCommand, Operation } from '../src/commands/types.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const INTERVAL = { key: bytes('a'), rangeEnd: bytes('c') }
const LEASE = 2n ** 60n + 1n
const [user, role] = ['ada', 'readers']

export function put(key: string, value: string, fields: object = {}): KvCommand & Operation {
  const defaults = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false }
  return { type: 'put', request: { key: bytes(key), value: bytes(value), ...defaults, ...fields } }
}

const auth = (request: AuthRequest): KvCommand => ({ type: 'auth', request })

const COMPARISONS: readonly Compare[] = [
  { ...INTERVAL, operator: 'equal', target: { type: 'version', value: 1 } },
  { ...INTERVAL, operator: 'greater', target: { type: 'create', value: 2 } },
  { ...INTERVAL, operator: 'less', target: { type: 'mod', value: 3 } },
  { ...INTERVAL, operator: 'not-equal', target: { type: 'value', value: bytes('v') } },
  { ...INTERVAL, operator: 'equal', target: { type: 'lease', value: LEASE } },
]
const RANGES = (['key', 'version', 'create', 'mod', 'value'] as const).map(
  (sortTarget, at): Operation => ({
    type: 'range',
    request: {
      ...INTERVAL,
      limit: 1,
      revision: 2,
      sortOrder: (['ascend', 'descend', 'none'] as const)[at % 3]!,
      sortTarget,
      keysOnly: at === 1,
      countOnly: at === 2,
      minModRevision: 3,
      maxModRevision: 4,
      minCreateRevision: 5,
      maxCreateRevision: 6,
    },
  }),
)

/** Fills every section of a snapshot. */
export const HISTORY: readonly KvCommand[] = [
  ...Array.from({ length: 30 }, (_, n) => put(`key ${n % 7}`, `value ${n} `.repeat(5))),
  { type: 'compact', request: { revision: 4 } },
  { type: 'lease-grant', request: { id: LEASE, ttl: 900 } },
  { type: 'lease-renew', request: { ids: [LEASE] } },
  {
    type: 'lease-checkpoint',
    request: { checkpoints: [{ id: LEASE, renewal: 2, remainingTtl: 800 }] },
  },
  { type: 'txn', request: { compare: [], success: [put('a', '1'), put('b', '2')], failure: [] } },
  { type: 'delete-range', request: { ...INTERVAL, prevKv: true } },
  put('leased', 'grün', { lease: LEASE }),
  { type: 'publish-member', request: { id: 'a', name: 'first', clientUrls: ['http://a:1'] } },
  auth({ type: 'user-add', user, passwordHash: 'hash', noPassword: false }),
  auth({ type: 'role-add', role }),
  auth({ type: 'user-grant-role', user, role }),
  ...(['read', 'write', 'readwrite'] as const).map((type) =>
    auth({
      type: 'role-grant-permission',
      role,
      permission: { type, key: bytes(type), rangeEnd: bytes('z') },
    }),
  ),
  { type: 'downgrade', request: { target: '3.5' } },
  auth({ type: 'user-add', user: 'root', passwordHash: '', noPassword: true }),
  auth({ type: 'user-grant-role', user: 'root', role: 'root' }),
  auth({ type: 'enable' }),
  auth({
    type: 'keep-tokens',
    revision: 9,
    now: 100,
    tokens: [{ digest: 'digest', user, until: 200 }],
  }),
  { type: 'alarm', request: { action: 'raise', alarm: { memberId: 'b', type: 'no-space' } } },
]

export const ALL_COMMANDS: readonly KvCommand[] = [
  ...HISTORY,
  ...['prevKv', 'ignoreValue', 'ignoreLease'].map((flag) => put('a', '', { [flag]: true })),
  {
    type: 'txn',
    request: {
      compare: COMPARISONS,
      success: RANGES,
      failure: [
        { type: 'delete-range', request: { ...INTERVAL, prevKv: false } },
        { type: 'txn', request: { compare: [], success: [put('d', '3')], failure: [] } },
      ],
    },
  },
  { type: 'lease-revoke', request: { id: LEASE, renewal: 3 } },
  { type: 'forget-members', request: { ids: ['a', 'b'] } },
  { type: 'alarm', request: { action: 'clear', alarm: { memberId: 'b', type: 'corrupt' } } },
  { type: 'new-cluster', request: { bumpRevision: 2 ** 40 } },
  auth({ type: 'disable' }),
  auth({ type: 'authenticate', user, revision: 4, secret: 'secret' }),
  auth({ type: 'user-change-password', user, passwordHash: 'other' }),
  auth({ type: 'user-revoke-role', user, role }),
  auth({ type: 'user-delete', user }),
  auth({ type: 'role-revoke-permission', role, interval: INTERVAL }),
  auth({ type: 'role-delete', role }),
]
