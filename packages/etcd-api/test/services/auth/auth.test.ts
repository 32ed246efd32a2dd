import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { codecOf } from '@coracle/etcd-protocol'
import { attributeCommand, type AuthRequest, encodeCommand } from '@coracle/kv-state-machine'
import { LONG } from '@coracle/tooling-vitest/long'
import { hashSync } from 'bcryptjs'
import { SignJWT } from 'jose'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { Call } from '../../../src/services/call/call.ts'
import {
  type AuthEnvironment,
  createEtcdServices,
  type EtcdServerOptions,
  type JwtMethod,
} from '../../../src/index.ts'
import { systemAuthEnvironment } from '../../../src/services/options/environment.ts'
import {
  enable,
  FAST,
  type Guarded,
  outcomeOf,
  startWithAuth,
  tokenOf,
} from '../../support/guarded.ts'
import { type Harness, startHarness, text } from '../../support/harness.ts'
import { stagedTime } from '../../support/staged-time.ts'

const key = text('k1')
const NOBODY = { code: 3, details: 'etcdserver: user name is empty' }
const BAD_TOKEN = { code: 16, details: 'etcdserver: invalid auth token' }
const DENIED = { code: 7, details: 'etcdserver: permission denied' }
const OLD = { code: 3, details: 'etcdserver: revision of auth store is old' }
const FAILED = {
  code: 3,
  details: 'etcdserver: authentication failed, invalid user ID or password',
}

let server: Harness

async function start(options: Partial<EtcdServerOptions> = {}): Promise<Guarded> {
  const guarded = await startWithAuth(options)
  server = guarded
  return guarded
}

afterEach(() => server[Symbol.asyncDispose]())

const put = (token: string, name = 'token'): Promise<unknown> =>
  server.client.call('KV/Put', { key }, { metadata: { [name]: token } })

function asRoot(revision: number, request: AuthRequest): Uint8Array {
  return attributeCommand(encodeCommand({ type: 'auth', request }), { user: 'root', revision })
}

/** Simulates an auth change committed through another member. */
function change(stateMachine: Harness['stateMachine'], request: AuthRequest): void {
  const data = asRoot(stateMachine.auth.revision, request)
  stateMachine.apply([{ index: 90, term: 2, data }])
}

describe('Authenticate', () => {
  test('login fails if authentication is disabled', async () => {
    server = await startHarness({ auth: FAST })
    expect(await outcomeOf(tokenOf(server.client, 'root'))).toEqual({
      code: 9,
      details: 'etcdserver: authentication is not enabled',
    })
    // An unnecessary token is ignored.
    await put('whatever.1')
  })

  test('returns the same error for an unknown user as for a wrong password', async () => {
    await start()
    expect(await outcomeOf(tokenOf(server.client, 'ann', 'wrong'))).toEqual(FAILED)
    expect(await outcomeOf(tokenOf(server.client, 'stranger'))).toEqual(FAILED)
    expect(await outcomeOf(tokenOf(server.client, 'ann', 'x'.repeat(73)))).toEqual(FAILED)
    expect(await outcomeOf(tokenOf(server.client, '', ''))).toEqual(FAILED)
  })

  test('a user with an empty password can log in', LONG, async () => {
    const { manage } = await start()
    await manage('Auth/UserAdd', { name: 'empty' })
    expect(await tokenOf(server.client, 'empty', '')).toMatch(/^[a-zA-Z]{16}\.\d+$/)
  })

  test('changing a password to an empty one locks the account until the next change', async () => {
    const { manage, client } = await start()
    await manage('Auth/UserChangePassword', { name: 'ann' })
    for (const password of ['', 'ann'])
      expect(await outcomeOf(tokenOf(client, 'ann', password))).toEqual(FAILED)
    await manage('Auth/UserChangePassword', { name: 'ann', password: 'new' })
    expect(await outcomeOf(tokenOf(client, 'ann', 'new'))).toBe('answered')
  })

  test('a password above 72 bytes from an older etcd is verified', LONG, async () => {
    const { manage, client } = await start()
    const password = `${'x'.repeat(71)}🔑 and more`
    await manage('Auth/UserAdd', { name: 'bob', hashedPassword: btoa(hashSync(password, 4)) })
    expect(await outcomeOf(tokenOf(client, 'bob', password))).toBe('answered')
    expect(await outcomeOf(tokenOf(client, 'bob', 'x'.repeat(80)))).toEqual(FAILED)
  })

  test('a password can be changed by its hash, which never leaves it empty', LONG, async () => {
    const { manage, client } = await start()
    const valid = btoa(hashSync('new', FAST.bcryptCost))
    for (const hashedPassword of [valid, btoa(`${atob(valid)}\n`)]) {
      await manage('Auth/UserChangePassword', { name: 'ann', hashedPassword })
      expect(await outcomeOf(tokenOf(client, 'ann', ''))).toEqual(FAILED)
    }
    expect(await outcomeOf(tokenOf(client, 'ann', 'new'))).toBe('answered')
    await manage('Auth/UserChangePassword', { name: 'ann', password: 'x', hashedPassword: valid })
    expect(await outcomeOf(tokenOf(client, 'ann', 'x'))).toBe('answered')
  })

  test('a user who is added with a hash does not get an empty password', LONG, async () => {
    const { manage, client } = await start()
    await manage('Auth/UserAdd', { name: 'bob', hashedPassword: btoa(hashSync('bob', 4)) })
    expect(await outcomeOf(tokenOf(client, 'bob', ''))).toEqual(FAILED)
    expect(await outcomeOf(tokenOf(client, 'bob'))).toBe('answered')
  })

  test('a malformed or too costly hash is rejected, and the password stays', LONG, async () => {
    const { manage, client } = await start()
    const hash = hashSync('new', 4)
    const withCost = (cost: string) => btoa(hash.replace('04', cost))
    for (const hashedPassword of [hash, '$$', btoa('not a hash'), withCost('03'), withCost('15')]) {
      const changed = manage('Auth/UserChangePassword', { name: 'ann', hashedPassword })
      expect(await outcomeOf(changed)).toMatchObject({ code: 3 })
    }
    expect(await outcomeOf(tokenOf(client, 'ann'))).toBe('answered')
    await manage('Auth/UserChangePassword', { name: 'ann', hashedPassword: withCost('14') })
  })

  test('a user created with no_password can never log in with a password', async () => {
    const { manage } = await start()
    const options = { no_password: true }
    await manage('Auth/UserAdd', { name: 'cn', password: 'ignored', options })
    const refused = {
      code: 2,
      details: 'auth: authentication failed, password was given for no password user',
    }
    expect(await outcomeOf(tokenOf(server.client, 'cn', 'ignored'))).toEqual(refused)
    await manage('Auth/UserChangePassword', { name: 'cn', password: 'x' })
    expect(await outcomeOf(tokenOf(server.client, 'cn', 'x'))).toEqual(refused)
  })

  test('a password beyond bcrypt’s limit is rejected, not truncated', async () => {
    const { manage } = await start()
    const add = (length: number): Promise<unknown> =>
      manage('Auth/UserAdd', { name: `u${length}`, password: 'ü'.repeat(length / 2) })
    expect(await outcomeOf(add(72))).toBe('answered')
    expect(await outcomeOf(add(74))).toEqual({
      code: 2,
      details: 'bcrypt: password length exceeds 72 bytes',
    })
  })

  test('neither the log nor any response contains a password', async () => {
    const { manage, node, stateMachine } = await start()
    await manage('Auth/UserAdd', { name: 'new', password: 'a secret of theirs' })
    await tokenOf(server.client, 'new', 'a secret of theirs')
    const logged = Buffer.concat(node.commands.map((each) => Buffer.from(each)))
    expect(logged.includes('a secret of theirs')).toBe(false)
    expect(stateMachine.auth.user('new')?.passwordHash).toMatch(/^\$2[aby]\$04\$.{53}$/)
  })

  test('login fails if the password changes before the token is issued', async () => {
    const { node, stateMachine } = await start()
    const changed = { type: 'user-change-password', user: 'ann', passwordHash: 'x' } as const
    const propose = node.propose.bind(node)
    let isFirst = true
    // Change the password after it has been verified, but before the token is issued.
    node.propose = async (command) => {
      if (isFirst) {
        isFirst = false
        await propose(asRoot(stateMachine.auth.revision, changed))
      }
      return propose(command)
    }
    expect(await outcomeOf(tokenOf(server.client, 'ann'))).toEqual(FAILED)
  })
})

describe('a simple token', () => {
  test('a token is accepted with or without the Bearer prefix', async () => {
    const { tokens } = await start()
    for (const value of [tokens.ann, `Bearer ${tokens.ann}`, `bearer ${tokens.ann}`])
      expect(await outcomeOf(put(value, 'authorization'))).toBe('answered')
    expect(await outcomeOf(put('', 'authorization'))).toEqual(BAD_TOKEN)
    expect(await outcomeOf(put('', 'token'))).toEqual(BAD_TOKEN)
  })

  test('a token expires only if it is not used for its TTL', async () => {
    const time = stagedTime()
    const { tokens } = await start({
      environment: time,
      auth: {
        ...FAST,
        tokenTtlMs: 1_000,
        environment: { ...systemAuthEnvironment(), timeOfDay: () => time.now() },
      },
    })
    for (let round = 0; round < 5; round++) {
      time.advance(900)
      expect(await outcomeOf(put(tokens.ann))).toBe('answered')
    }
    expect(await outcomeOf(put(tokens.root))).toEqual(BAD_TOKEN)
    time.advance(1_000)
    expect(await outcomeOf(put(tokens.ann))).toEqual(BAD_TOKEN)
  })

  test.each([0, 2])(
    'a Lock call that outlasts its token leaves its key only for a retry (lease %i)',
    async (lease) => {
      const time = stagedTime()
      const environment = { ...systemAuthEnvironment(), timeOfDay: () => time.now() }
      const { tokens, stateMachine } = await start({
        environment: time,
        auth: { ...FAST, tokenTtlMs: 1_000, environment },
      })
      const call = (method: string, request: object, token: string) =>
        server.client.call(method, request, { metadata: { token } })
      const countKeys = () => stateMachine.range({ key: text('k/'), rangeEnd: text('k0') })
      for (const ID of [1, 2]) await call('Lease/LeaseGrant', { ID, TTL: 600 }, tokens.root)
      const held = await call('Lock/Lock', { name: text('k'), lease: 1 }, tokens.root)
      const waiting = outcomeOf(call('Lock/Lock', { name: text('k'), lease }, tokens.ann))
      await expect.poll(countKeys).toMatchObject({ count: 2 })
      for (const _ of [1, 2]) {
        await put(tokens.root)
        time.advance(900)
      }
      await call('Lock/Unlock', { key: text(String(held['key'])) }, tokens.root)
      expect(await waiting).toEqual(BAD_TOKEN)
      expect(countKeys()).toMatchObject({ count: lease === 0 ? 0 : 1 })
      await call('Lock/Lock', { name: text('k'), lease }, tokens.root)
    },
  )

  test('a token is revoked when its user is deleted or changes password', async () => {
    const { tokens, manage } = await start()
    const token = await tokenOf(server.client, 'ann')
    await manage('Auth/UserAdd', { name: 'other' })
    expect(await outcomeOf(put(token))).toBe('answered')
    await manage('Auth/UserChangePassword', { name: 'ann', password: 'new' })
    expect(await outcomeOf(put(token))).toEqual(BAD_TOKEN)
    expect(await outcomeOf(put(tokens.root))).toBe('answered')
    const again = await tokenOf(server.client, 'ann', 'new')
    expect(await outcomeOf(put(again))).toBe('answered')
    await manage('Auth/UserDelete', { name: 'ann' })
    expect(await outcomeOf(put(again))).toEqual(BAD_TOKEN)
  })

  test(
    'old tokens stay invalid after authentication is disabled and enabled again',
    LONG,
    async () => {
      const { manage } = await start()
      const token = await tokenOf(server.client, 'ann')
      await manage('Auth/AuthDisable')
      await put(token)
      await server.client.call('Auth/AuthEnable')
      expect(await outcomeOf(put(token))).toEqual(BAD_TOKEN)
    },
  )

  test('a member catches up before rejecting a well-formed token', async () => {
    const { node, tokens } = await start()
    node.hold()
    expect(await outcomeOf(put('no such form'))).toEqual(BAD_TOKEN)
    const waiting = outcomeOf(put('abcdefghijklmnop.1'))
    await node.holding(1)
    node.release()
    expect(await waiting).toEqual(BAD_TOKEN)
    expect(await outcomeOf(put(tokens.ann))).toBe('answered')
  })
})

describe('authorization', () => {
  test('a pending write is denied if its permission is revoked before it is applied', async () => {
    const { tokens, node, stateMachine } = await start()
    node.hold()
    const waiting = outcomeOf(put(tokens.ann))
    await node.holding(1)
    change(stateMachine, { type: 'user-revoke-role', user: 'ann', role: 'ann' })
    node.release()
    // The write started before the permission change, but is checked against the new permissions.
    expect(await waiting).toEqual(DENIED)
    expect(stateMachine.keyCount).toBe(0)
  })

  test('a pending write reports an invalid token if the token is revoked before it is applied', async () => {
    const { node, stateMachine } = await start()
    const token = await tokenOf(server.client, 'ann')
    node.hold()
    const waiting = outcomeOf(put(token))
    await node.holding(1)
    change(stateMachine, { type: 'user-change-password', user: 'ann', passwordHash: 'new' })
    node.release()
    expect(await waiting).toEqual(BAD_TOKEN)
  })

  test('allows a write after an unrelated user change', async () => {
    const { tokens, node, stateMachine } = await start()
    node.hold()
    const waiting = outcomeOf(put(tokens.ann))
    await node.holding(1)
    change(stateMachine, { type: 'role-add', role: 'new' })
    node.release()
    expect(await waiting).toBe('answered')
  })

  test.each<[string, AuthRequest, boolean]>([
    ['an unrelated change before it', { type: 'role-add', role: 'new' }, false],
    ['an unrelated change right after it', { type: 'role-add', role: 'new' }, true],
    ['the deletion of its user right after it', { type: 'user-delete', user: 'ann' }, true],
  ])(
    'a transaction is applied exactly once during an auth change (case: %s)',
    async (_, request, isAfter) => {
      const { tokens, node, stateMachine } = await start()
      const { revision } = stateMachine
      const propose = node.propose.bind(node)
      vi.spyOn(node, 'propose').mockImplementationOnce(async (data) => {
        if (!isAfter) change(stateMachine, request)
        const applied = await propose(data)
        if (isAfter) change(stateMachine, request)
        return applied
      })
      const txn = { success: [{ request_put: { key } }] }
      const answer = server.client.call('KV/Txn', txn, { metadata: { token: tokens.ann } })
      expect([await outcomeOf(answer), stateMachine.revision]).toEqual(['answered', revision + 1])
    },
  )

  test('a pending read is denied if its permission is revoked before it completes', async () => {
    const { tokens, node, stateMachine } = await start()
    await server.client.call('KV/Put', { key, value: key }, { metadata: { token: tokens.ann } })
    node.hold()
    const metadata = { token: tokens.ann }
    const waiting = outcomeOf(server.client.call('KV/Range', { key }, { metadata }))
    const streaming = outcomeOf(server.client.firstOf('KV/RangeStream', { key }, metadata))
    const txn = { success: [{ request_range: { key } }] }
    const inTxn = outcomeOf(server.client.call('KV/Txn', txn, { metadata }))
    await node.holding(3)
    change(stateMachine, { type: 'user-revoke-role', user: 'ann', role: 'ann' })
    node.release()
    expect([await waiting, await streaming, await inTxn]).toEqual([DENIED, DENIED, DENIED])
  })

  test('catches up with the leader before denying a request', async () => {
    const { tokens, node, manage } = await start()
    node.hold()
    const waiting = outcomeOf(
      server.client.call(
        'KV/Range',
        { key: text('z'), serializable: true },
        { metadata: { token: tokens.ann } },
      ),
    )
    await node.holding(1)
    node.release()
    expect(await waiting).toEqual(DENIED)
    // Without a leader, the member cannot catch up, so it denies the request immediately.
    await manage('KV/Put', { key })
    node.changeStatus({ leader: null })
    expect(await outcomeOf(server.client.call('Maintenance/Status'))).toEqual(NOBODY)
  })

  test('during an election, a member waits for new permissions instead of denying a request', async () => {
    const time = stagedTime()
    const { tokens, node, stateMachine } = await start({ environment: time })
    node.changeStatus({ leader: null, isLeaderDown: true })
    node.hold()
    const range = { key: text('z'), serializable: true }
    const metadata = { token: tokens.ann }
    const waiting = outcomeOf(server.client.call('KV/Range', range, { metadata }))
    await Promise.race([node.holding(1), waiting])
    change(stateMachine, { type: 'user-grant-role', user: 'ann', role: 'root' })
    node.release()
    expect(await waiting).toBe('answered')
  })

  test('listing leases requires read permission for all of their keys', async () => {
    const { tokens, manage, client } = await start()
    const metadata = { token: tokens.ann }
    await manage('Lease/LeaseGrant', { ID: 1, TTL: 600 })
    await manage('Lease/LeaseGrant', { ID: 2, TTL: 900 })
    await manage('KV/Put', { key: text('r'), lease: 1 })
    expect(await outcomeOf(client.call('Lease/LeaseLeases', {}, { metadata }))).toBe('answered')
    await manage('KV/Put', { key: text('w'), lease: 2 })
    expect(await outcomeOf(client.call('Lease/LeaseLeases', {}, { metadata }))).toEqual(DENIED)
  })

  test('a large read-only transaction needs permission for every key', async () => {
    const { tokens, client } = await start({ limits: { maxTxnOps: 3_000 } })
    const metadata = { token: tokens.ann }
    const success = Array.from({ length: 2_001 }, () => ({ request_range: { key } }))
    success.push({ request_range: { key: text('z') } })
    expect(await outcomeOf(client.call('KV/Txn', { success }, { metadata }))).toEqual(DENIED)
  })

  test('each request on a stream is authorized separately', async () => {
    const { tokens } = await start()
    using watch = server.client.duplex('Watch/Watch', { token: tokens.ann })
    for (const name of ['k1', 'z', 'k2', 'w', 'r'])
      watch.send({ create_request: { key: text(name) } })
    watch.send({ progress_request: {} })
    const reason = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied'
    const refused = { watch_id: -1, created: true, canceled: true, cancel_reason: reason }
    for (const wanted of [{}, refused, { watch_id: 1 }, refused, { watch_id: 2 }])
      expect(await watch.next()).toMatchObject({ created: true, ...wanted })
    expect(await watch.next()).toMatchObject({ watch_id: -1 })
    await put(tokens.ann)
    expect(await watch.next()).toHaveProperty('events')
  })

  test('enabling authentication also affects streams that are already open', async () => {
    server = await startHarness({ auth: FAST })
    using watch = server.client.duplex('Watch/Watch')
    using leases = server.client.duplex('Lease/LeaseKeepAlive')
    leases.send({ ID: 1 })
    expect(await leases.next()).toMatchObject({ ID: 1 })
    await enable(server.client)
    watch.send({ create_request: { key } })
    expect(await watch.next()).toMatchObject({
      cancel_reason: 'rpc error: code = InvalidArgument desc = etcdserver: user name is empty',
    })
    leases.send({ ID: 1 })
    expect(await outcomeOf(leases.next())).toEqual(NOBODY)
  })
})

describe('users and roles', () => {
  beforeEach(async () => {
    await start()
  })

  test('users, roles and their permissions can be listed', async () => {
    const { manage } = server as Guarded
    expect(await manage('Auth/UserList')).toMatchObject({ users: ['ann', 'root'] })
    expect(await manage('Auth/RoleList')).toMatchObject({ roles: ['ann', 'root'] })
    expect(await manage('Auth/UserGet', { name: 'root' })).toMatchObject({ roles: ['root'] })
    expect(await manage('Auth/RoleGet', { role: 'ann' })).toMatchObject({
      perm: [{ permType: 2, key: 'k', range_end: 'l' }, { key: 'r' }, { permType: 1, key: 'w' }],
    })
    expect(await manage('Auth/RoleGet', { role: 'root' })).toMatchObject({
      perm: [{ permType: 2, range_end: '\0' }],
    })
  })

  test('AuthStatus needs no authentication and returns the auth revision', async () => {
    const { revision } = server.stateMachine.auth
    const status = await server.client.call('Auth/AuthStatus')
    expect(status).toMatchObject({ enabled: true, authRevision: revision })
  })

  test('an invalid permission is rejected before it is proposed', async () => {
    const { manage } = server as Guarded
    const grant = (perm?: object): Promise<unknown> =>
      manage('Auth/RoleGrantPermission', { name: 'ann', perm })
    const invalid = { code: 3, details: 'etcdserver: invalid auth management' }
    expect(await outcomeOf(grant())).toEqual({
      code: 3,
      details: 'etcdserver: permission not given',
    })
    expect(await outcomeOf(grant({}))).toEqual(invalid)
    expect(await outcomeOf(grant({ key, permType: 3 }))).toEqual(invalid)
    expect(await outcomeOf(grant({ key, range_end: key }))).toEqual(invalid)
  })
})

describe('a certificate', () => {
  const call = (commonName: string | undefined, headers: Record<string, string> = {}): Call => ({
    cancelled: false,
    commonName,
    metadata: (name) => headers[name],
    onceOver() {},
  })

  async function putAs(client: Call, clientCertificates = true): Promise<unknown> {
    const { node, stateMachine } = server
    await using services = createEtcdServices({
      node,
      stateMachine,
      cluster: { id: 1n },
      member: { id: 1n },
      auth: { ...FAST, clientCertificates },
    })
    const rpc = services.rpcs.get('/etcdserverpb.KV/Put')
    if (rpc?.kind !== 'unary') throw new Error('nobody puts')
    const request = codecOf('etcdserverpb.PutRequest')
    return await outcomeOf(
      (async () => rpc.call(request.decode(request.encode({ key })), client))().catch(
        (error: { code: number; message: string }) => {
          throw Object.assign(new Error(), { code: error.code, details: error.message })
        },
      ),
    )
  }

  beforeEach(async () => {
    await start()
  })

  test('a certificate authenticates the user named in its common name', async () => {
    expect(await putAs(call('ann'))).toBe('answered')
    expect(await putAs(call('root'))).toBe('answered')
    expect(await putAs(call('stranger'))).toEqual(DENIED)
    expect(await putAs(call(undefined))).toEqual(NOBODY)
    expect(await putAs(call(''))).toEqual(NOBODY)
  })

  test('a certificate can authenticate a user who has no password', async () => {
    const { manage } = server as Guarded
    await manage('Auth/UserAdd', { name: 'cn', options: { no_password: true } })
    await manage('Auth/UserGrantRole', { user: 'cn', role: 'ann' })
    expect(await putAs(call('cn'))).toBe('answered')
  })

  test('a token takes precedence over a certificate, even if the token is invalid', async () => {
    expect(await putAs(call('root', { token: 'abcdefghijklmnop.1' }))).toEqual(BAD_TOKEN)
    expect(await putAs(call('root', { authorization: 'none' }))).toEqual(BAD_TOKEN)
  })

  test('a certificate is ignored for gateway calls and when certificate authentication is disabled', async () => {
    expect(await putAs(call('root'), false)).toEqual(NOBODY)
    const gateway = { 'grpcgateway-accept': 'application/json' }
    expect(await putAs(call('root', gateway))).toEqual(NOBODY)
  })
})

describe('a JWT', () => {
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const pem = {
    publicKey: bytes(rsa.publicKey.export({ type: 'spki', format: 'pem' })),
    privateKey: bytes(rsa.privateKey.export({ type: 'pkcs1', format: 'pem' })),
  }
  let now = 1_700_000_000_000
  const environment: AuthEnvironment = { ...systemAuthEnvironment(), timeOfDay: () => now }
  const jwt = (more: object = {}): Partial<EtcdServerOptions> => ({
    auth: { ...FAST, environment, tokens: { method: 'RS256', ...pem, ...more } },
  })

  function bytes(value: string | Buffer): Uint8Array {
    return new Uint8Array(Buffer.from(value))
  }

  const claimsOf = (token: string): object =>
    JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString()) as object

  function sign(
    claims: Record<string, unknown>,
    signing: KeyObject = rsa.privateKey,
    alg = 'RS256',
  ) {
    return new SignJWT(claims).setProtectedHeader({ alg }).sign(signing)
  }

  test('a JWT contains the user name, auth revision and expiry time', LONG, async () => {
    await start(jwt({ ttlMs: 60_000 }))
    const token = await tokenOf(server.client, 'ann')
    const exp = now / 1_000 + 60
    const { revision } = server.stateMachine.auth
    expect(claimsOf(token)).toEqual({ username: 'ann', revision, exp })
    expect(await outcomeOf(put(token))).toBe('answered')
    now += 59_000
    expect(await outcomeOf(put(token))).toBe('answered')
    now += 1_000
    expect(await outcomeOf(put(token))).toEqual(BAD_TOKEN)
  })

  test('a JWT is rejected after users or roles change', async () => {
    const { tokens, manage } = await start(jwt())
    expect(await outcomeOf(put(tokens.ann))).toBe('answered')
    await manage('Auth/RoleAdd', { name: 'new' })
    expect(await outcomeOf(put(tokens.ann))).toEqual(OLD)
    const metadata = { token: tokens.ann }
    expect(await outcomeOf(server.client.call('KV/Range', { key }, { metadata }))).toEqual(OLD)
    using watch = server.client.duplex('Watch/Watch', metadata)
    watch.send({ create_request: { key } })
    expect(await watch.next()).toMatchObject({
      cancel_reason:
        'rpc error: code = InvalidArgument desc = etcdserver: revision of auth store is old',
    })
    expect(await outcomeOf(put(await tokenOf(server.client, 'ann')))).toBe('answered')
  })

  test('a member with only the public key can verify JWTs but not issue them', LONG, async () => {
    const { tokens, stateMachine } = await start(jwt())
    await using other = await startHarness(jwt({ privateKey: undefined }))
    await other.stateMachine.restore(stateMachine.snapshot())
    const asked = other.client.call('KV/Put', { key }, { metadata: { token: tokens.ann } })
    expect(await outcomeOf(asked)).toBe('answered')
    expect(await outcomeOf(tokenOf(other.client, 'ann'))).toEqual({
      code: 2,
      details: 'auth: token signing attempted with verify-only key',
    })
  })

  test('a JWT with invalid claims or an invalid signature is rejected', async () => {
    const { stateMachine } = await start(jwt())
    const { revision } = stateMachine.auth
    const good = { username: 'ann', revision }
    expect(await outcomeOf(put(await sign(good)))).toBe('answered')
    const stranger = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey
    const bad = [
      await sign({ revision }),
      await sign({ username: 7, revision }),
      await sign({ username: 'ann' }),
      await sign({ username: 'ann', revision: -1 }),
      await sign({ username: 'ann', revision: '7' }),
      await sign({ ...good, exp: now / 1_000 }),
      await sign({ ...good, nbf: now / 1_000 + 1 }),
      await sign({ ...good, exp: `${now}` }),
      await sign({ ...good, nbf: '0' }),
      await sign(good, stranger),
      await sign(good, rsa.privateKey, 'PS256'),
      `${Buffer.from('{"alg":"none"}').toString('base64url')}.e30.`,
      'nothing',
      '..',
    ]
    for (const token of bad) expect(await outcomeOf(put(token))).toEqual(BAD_TOKEN)
    expect(await outcomeOf(put(await sign({ username: '', revision })))).toEqual(DENIED)
  })

  const keys: readonly (readonly [JwtMethod, () => Record<string, Uint8Array>])[] = [
    ['PS384', () => pem],
    ['ES256', () => pair('P-256')],
    ['ES512', () => pair('P-521')],
    ['EdDSA', () => pemOf(generateKeyPairSync('ed25519'))],
    ['HS256', () => ({ privateKey: bytes('a secret of 32 bytes, or of more, is best') })],
  ]
  const pair = (namedCurve: string): Record<string, Uint8Array> =>
    pemOf(generateKeyPairSync('ec', { namedCurve }))
  function pemOf(made: { privateKey: KeyObject }): Record<string, Uint8Array> {
    return { privateKey: bytes(made.privateKey.export({ type: 'pkcs8', format: 'pem' })) }
  }

  test.each(keys)('a JWT can be signed with %s', LONG, async (method, made) => {
    const { tokens } = await start({
      auth: { ...FAST, environment, tokens: { method, ...made() } },
    })
    expect(await outcomeOf(put(tokens.ann))).toBe('answered')
  })

  test('the server fails to start if the JWT key is missing or has the wrong type', async () => {
    server = await startHarness()
    const wrong = [
      { method: 'ES256', ...pem },
      { method: 'RS256' },
      { method: 'HS256' },
      { method: 'none', ...pem },
      { method: 'RS256', privateKey: bytes('no PEM') },
    ]
    for (const tokens of wrong)
      await expect(startHarness({ auth: { tokens: tokens as never } })).rejects.toThrow(TypeError)
    await expect(startHarness(jwt({ ttlMs: 10 }))).rejects.toThrow(RangeError)
    for (const auth of [{ tokenTtlMs: 0 }, { bcryptCost: 3 }, { bcryptCost: 32 }])
      await expect(startHarness({ auth })).rejects.toThrow(RangeError)
  })
})
