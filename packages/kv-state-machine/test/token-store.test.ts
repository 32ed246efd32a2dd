/** Tests token replication, which lets restarted and new members accept existing tokens. */
import { beforeEach, describe, expect, test } from 'vitest'
import { ownCommand } from '../src/commands/command-codec.ts'
import {
  type AuthRequest,
  encodeCommand,
  type KeptToken,
  type KvStateMachine,
  kvStateMachine,
} from '../src/index.ts'
import { applyAs, codeOf, manageAll, userAdd } from './auth-requests.ts'

let machine: KvStateMachine

/** Applies an internal `keep-tokens` command. Returns the error code, if any. */
function keep(
  tokens: readonly KeptToken[],
  { now = 0, revision = machine.auth.revision } = {},
): string | null {
  const request = { type: 'keep-tokens', revision, now, tokens } as const
  const data = ownCommand(encodeCommand({ type: 'auth', request }))
  return codeOf(machine.apply([{ index: 1, term: 1, data }])[0]!)
}

function asRoot(request: AuthRequest): void {
  expect(codeOf(applyAs(machine, 'root', { type: 'auth', request }))).toBeNull()
}

function tokenOf(user: string, until = 1_000): KeptToken {
  return { digest: `of ${user}`, user, until }
}

function kept(of: KvStateMachine = machine): readonly string[] {
  return ['ann', 'bob'].filter((user) => of.auth.keptToken(`of ${user}`) !== null)
}

async function restored(from: KvStateMachine): Promise<KvStateMachine> {
  const copy = kvStateMachine()
  await copy.restore(from.snapshot())
  return copy
}

beforeEach(() => {
  machine = kvStateMachine()
  manageAll(
    machine,
    userAdd('root'),
    userAdd('ann'),
    userAdd('bob'),
    { type: 'user-grant-role', user: 'root', role: 'root' },
    { type: 'enable' },
  )
  keep([tokenOf('ann'), tokenOf('bob')])
})

describe('replicated tokens', () => {
  test("a user's tokens are revoked when the user is deleted or the password changes", () => {
    asRoot(userAdd('eve'))
    expect(kept()).toEqual(['ann', 'bob'])
    asRoot({ type: 'user-change-password', user: 'ann', passwordHash: 'y' })
    expect(kept()).toEqual(['bob'])
    asRoot({ type: 'user-delete', user: 'bob' })
    expect(kept()).toEqual([])
  })

  test('tokens are revoked when auth is disabled or the data is restored into a new cluster', () => {
    asRoot({ type: 'disable' })
    expect(kept()).toEqual([])
    manageAll(machine, { type: 'enable' })
    keep([tokenOf('ann')])
    const data = ownCommand(encodeCommand({ type: 'new-cluster', request: { bumpRevision: 0 } }))
    machine.apply([{ index: 1, term: 1, data }])
    expect(kept()).toEqual([])
  })

  test('tokens are deleted on expiry, and their lifetime is never shortened', () => {
    keep([tokenOf('ann', 2_000)])
    keep([tokenOf('ann', 500)], { now: 1_000 })
    expect(machine.auth.keptToken('of ann')).toEqual(tokenOf('ann', 2_000))
    expect(kept()).toEqual(['ann'])
  })

  test('a request to store tokens is rejected if its auth revision is outdated', () => {
    const { revision } = machine.auth
    asRoot({ type: 'user-change-password', user: 'ann', passwordHash: 'y' })
    expect(keep([tokenOf('ann')], { revision })).toBe('AUTH_REVISION_OLD')
    expect(kept()).toEqual(['bob'])
  })

  test('observers are notified of new tokens, but not of renewed or rejected ones', () => {
    const received: unknown[] = []
    const observer = { credentialsChanged() {}, reset() {} }
    machine.followAuth(observer)
    machine.followAuth({ ...observer, tokensAdded: (...args) => void received.push(args) })
    keep([tokenOf('root')], { revision: machine.auth.revision - 1 })
    keep([tokenOf('ann', 2_000), tokenOf('root')], { now: 500 })
    expect(received).toEqual([[[tokenOf('root')], 500]])
  })

  test('a non-root user cannot store tokens', () => {
    const request = {
      type: 'keep-tokens',
      revision: machine.auth.revision,
      now: 0,
      tokens: [],
    } as const
    const answer = applyAs(machine, 'ann', { type: 'auth', request })
    expect(codeOf(answer)).toBe('PERMISSION_DENIED')
  })

  test('all members evict the same tokens when the token limit is exceeded', async () => {
    const other = await restored(machine)
    const many = Array.from({ length: 10_001 }, (_, i) => ({
      digest: `${i}`,
      user: 'ann',
      until: 2_000 + (i % 100),
    }))
    keep(many)
    const left = many.filter(({ digest }) => machine.auth.keptToken(digest) !== null)
    expect(left).toHaveLength(9_000)
    expect(Math.min(...left.map(({ until }) => until))).toBeGreaterThanOrEqual(2_000 + 9)
    expect(kept()).toEqual([])
    machine = other
    keep(many.toReversed())
    expect(many.filter(({ digest }) => other.auth.keptToken(digest) !== null)).toEqual(left)
  })
})

describe('tokens in snapshots', () => {
  test('restoring a snapshot restores its tokens', async () => {
    const copy = await restored(await restored(machine))
    expect(kept(copy)).toEqual(['ann', 'bob'])
    expect(copy.auth.keptToken('of ann')).toEqual(tokenOf('ann'))
    expect(copy.members()).toEqual([])
    expect(copy.hash()).toBe(machine.hash())
  })

  test('a snapshot uses format version 4, which the previous release can read', async () => {
    for await (const [, , , , version] of machine.snapshot()) return expect(version).toBe(4)
  })
})
