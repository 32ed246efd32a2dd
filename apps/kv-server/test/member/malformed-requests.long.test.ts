/**
 * Tests that the console and peer routes reject malformed request bodies without excessive memory
 * use.
 */
import { request } from 'node:http'
import { Writable } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { RequestName, RequestOf } from '@coracle/console/api'
import { etcdClient } from '@coracle/etcd-client'
import { memoryStorage } from '@coracle/storage-memory'
import { COSTLY_JSON, countAllocatedBytes, freePorts } from '@coracle/tooling-test-support'
import { tcpTransport } from '@coracle/transport-tcp'
import * as fc from 'fast-check'
import { beforeAll, describe, expect, test } from 'vitest'
import { resolveConfig } from '../../src/member/config/config.ts'
import { parseCommandLine } from '../../src/member/flags/parse.ts'
import { createLog } from '../../src/base/log/log.ts'
import { peerServer } from '../../src/member/peers/peer-server.ts'
import { CLUSTER_HEADER } from '../../src/member/peers/protocol.ts'
import { startServer } from '../../src/member/start/server.ts'

const SEED = Number(process.env['CORACLE_SEED'] ?? 1)
const RUNS = Number(process.env['CORACLE_MALFORMED_RUNS'] ?? 5)
const LENGTH = 900_000
/**
 * The allocation budget for a rejected request. Receiving a body allocates up to 10x its size, and
 * parsing allocates another 20x. A 15x budget therefore detects whether the body was parsed.
 */
const MAX_ALLOCATED_BYTES = 15 * LENGTH

const COSTLY = new Map([
  ...Object.entries(COSTLY_JSON).map(([what, make]) => [what, make(LENGTH)] as const),
  ['a key of backslashes', JSON.stringify('\\'.repeat(LENGTH / 2))],
  ['a long id', JSON.stringify('f'.repeat(LENGTH + 1) + '!')],
])

let ports: { readonly clients: number; readonly peers: number }
let clusterId: string
let token: string

/** Run the member in-process, so that its allocations can be measured. */
beforeAll(async () => {
  const [clients = 0, peers = 0] = await freePorts(2)
  ports = { clients, peers }
  const line = parseCommandLine(
    [
      '--bcrypt-cost=4',
      '--heartbeat-interval=20',
      '--election-timeout=200',
      `--listen-client-urls=http://127.0.0.1:${clients}`,
      `--listen-peer-urls=http://127.0.0.1:${peers}`,
    ],
    {},
  )
  if (line.type !== 'run') throw new Error(line.type)
  const config = resolveConfig(line.settings)
  clusterId = config.clusterId.toString(16)
  const http = peerServer()
  const storage = memoryStorage()
  const transport = tcpTransport({
    id: config.member.nodeId,
    cluster: clusterId,
    listen: config.listenPeers.map(({ isSecure, ...place }) => ({ ...place, secure: isSecure })),
    onHttp: (socket) => http.accept(socket),
  })
  const log = createLog('fatal', new Writable({ write: (_chunk, _encoding, done) => done() }))
  const member = await startServer(config, { storage, transport, log, peers: http })
  await member.ready
  await using etcd = etcdClient({ endpoints: `127.0.0.1:${clients}`, timeoutMs: 30_000 })
  await etcd.users.add({ name: 'root', password: 'root' })
  await etcd.users.grantRole({ user: 'root', role: 'root' })
  await etcd.auth.enable()
  const signedIn = await postToConsole('signIn', '{"user":"root","password":"root"}', '')
  token = (JSON.parse(signedIn.body) as { token: string }).token
  return async () => {
    await member[Symbol.asyncDispose]()
    http[Symbol.dispose]()
    for (const part of [transport, storage]) await part[Symbol.asyncDispose]()
  }
})

interface Answer {
  readonly status: number | undefined
  readonly body: string
}

/**
 * Sends a POST request. If `body` is omitted, sends only the headers and leaves the request open.
 */
function post(
  port: number,
  path: string,
  { headers, body }: { headers: Record<string, string>; body?: string | Uint8Array | undefined },
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, path, method: 'POST', agent: false }
    const asked = request({ ...options, headers: { ...headers, connection: 'keep-alive' } })
    asked.on('error', reject).on('response', (response) => {
      text(response)
        .then((all) => resolve({ status: response.statusCode, body: all }), reject)
        .finally(() => asked.destroy())
        .catch(reject)
    })
    if (body === undefined) asked.flushHeaders()
    else asked.end(body)
  })
}

function postToConsole(name: string, body: string | undefined, as: string): Promise<Answer> {
  const headers = { 'content-type': 'application/json', ...(as && { 'x-etcd-token': as }) }
  return post(ports.clients, `/console/api/${name}`, { headers, body })
}

async function expectCheap(run: () => Promise<void>): Promise<void> {
  expect(await countAllocatedBytes(run)).toBeLessThan(MAX_ALLOCATED_BYTES)
}

describe('the console', () => {
  const [key, prefix, database, revision, id] = ['k', 'k', 'k/', 1, 'a'] as const
  const VALID: { readonly [Name in RequestName]: RequestOf<Name> } = {
    signIn: { user: 'root', password: 'root' },
    grants: { user: 'root' },
    mayWrite: { user: 'root', key, prefix },
    cluster: {},
    moveLeader: { id },
    disarm: { memberId: id, type: 'NOSPACE' },
    backup: {},
    children: { prefix, from: key, range: {} },
    changes: { prefix, listed: prefix, range: {} },
    get: { key, revision },
    put: { key, value: '', modRevision: 0 },
    delete: { key, modRevision: 0 },
    previewDelete: { prefix },
    deletePrefix: { prefix, revision },
    history: { key, revision },
    deletions: { prefix },
    previewRestore: { prefix, revision },
    restore: { prefix, revision },
    databases: { prefix },
    enclosingDatabase: { key },
    contents: { database },
    rows: { database, table: key, index: key, values: [key], reverse: false, after: key },
    putRow: { database, table: key, key: '1', value: '', modRevision: 0 },
    jobs: { database, queue: key, state: 'dead', after: key },
    changeDeadJob: { database, queue: key, verb: 'retry', id },
    changeDeadJobs: { database, queue: key, verb: 'retry', revision },
    cancelJob: { database, queue: key, id, dueAt: 0, group: key },
    leases: { offset: 0 },
    lease: { id },
    locks: {},
    usage: { prefix, mayReadValues: true },
    activity: {},
    writers: { prefix },
  }
  const ROUTES = Object.entries(VALID).map(([name, valid], at) => ({
    name,
    valid,
    seed: SEED + at,
  }))
  const kindOf = (value: unknown): string => (Array.isArray(value) ? 'array' : typeof value)

  /**
   * Generates malformed requests by replacing one field, or the entire body, with a bad value. The
   * value is either JSON of the wrong type or the name of an entry in `COSTLY`.
   */
  function malformed(valid: object) {
    const places: [string | null, unknown][] = [[null, valid], ...Object.entries(valid)]
    return fc.constantFrom(...places).chain(([field, right]) => {
      const wrong = fc
        .jsonValue({ maxDepth: 2 })
        .filter((value) => value !== null && kindOf(value) !== kindOf(right))
      const costly = [...COSTLY.keys()].filter(
        (what) => kindOf(right) !== 'object' || !/length/.test(what),
      )
      const value = fc.oneof(
        wrong.map((each) => JSON.stringify(each)),
        fc.constantFrom(...costly),
      )
      return fc.record({ field: fc.constant(field), value })
    })
  }

  function expectInvalid(name: string, valid: object, field: string | null, value: string) {
    const wrong = COSTLY.get(value) ?? value
    const body =
      field === null
        ? wrong
        : JSON.stringify({ ...valid, [field]: '?' }).replace('"?"', () => wrong)
    return expectCheap(async () => {
      const answer = await postToConsole(name, body, token)
      expect(answer.status).toBe(400)
      expect(answer.body).toMatch(
        /"The request is (not valid: .{1,200}|too large)\..*"not-applied"/,
      )
    })
  }

  test.each(ROUTES)(
    'the $name operation rejects a malformed body',
    async ({ name, valid, seed }) => {
      const isRefused = fc.asyncProperty(malformed(valid), ({ field, value }) =>
        expectInvalid(name, valid, field, value),
      )
      await fc.assert(isRefused, { seed, numRuns: RUNS, endOnFailure: true })
    },
  )

  test.each([...COSTLY.keys()])('put rejects %s as a value', (what) =>
    expectInvalid('put', VALID.put, 'value', what),
  )

  test('the error lists every invalid field', async () => {
    const { body } = await postToConsole('children', '{"prefix":"","range":{"to":1}}', token)
    expect(body).toContain('from must be a string; range.to must be a string.')
  })

  test.each(ROUTES.filter(({ name }) => name !== 'signIn'))(
    'the $name operation rejects an unauthenticated request before reading the body',
    async ({ name }) => {
      for (const as of ['', 'guessed.1'])
        expect(await postToConsole(name, undefined, as)).toEqual({
          status: 403,
          body: expect.stringContaining('"unauthenticated"'),
        })
    },
  )
})

describe('the peer port', () => {
  const FORWARDED = [
    ...['Add', 'Remove', 'Update', 'Promote'].map((each) => `etcdserverpb.Cluster/Member${each}`),
    ...['MoveLeader', 'Report', 'Activity', 'Unknown'].map((each) => `coracle.Inspection/${each}`),
  ].map((method) => `/forward/${method}`)
  const PATHS = ['/members', '/version', '/hashkv', '/state', '/unknown', ...FORWARDED]
  const postToPeer = (path: string, body?: string | Uint8Array, cluster = clusterId) =>
    post(ports.peers, path, { headers: { [CLUSTER_HEADER]: cluster }, body })

  /** Bodies either start with an invalid wire type or contain many empty fields. */
  const bodies = fc.oneof(
    fc.uint8Array({ maxLength: 40 }).map((bytes) => Uint8Array.of(0x0f, ...bytes)),
    fc.constantFrom(
      '\n\0'.repeat(32_000) + '\x0f',
      '['.repeat(64_000),
      '9'.repeat(64_000) + '\x0f',
    ),
  )

  test.each(PATHS.map((path, at) => ({ path, seed: SEED + at })))(
    '$path rejects a malformed body',
    async ({ path, seed }) => {
      const isRefused = fc.asyncProperty(bodies, (body) =>
        expectCheap(async () => {
          const answer = await postToPeer(path, body)
          expect(answer.status === 200 ? answer.body : answer.status).toBeOneOf([
            401,
            404,
            422,
            '{"refused":"the revision is not a number"}\n',
          ])
        }),
      )
      await fc.assert(isRefused, { seed, numRuns: RUNS, endOnFailure: true })
    },
  )

  test.each(['', ' 1', '0x1', '-1', '1e0'])('/hashkv rejects %j as a revision', async (body) => {
    expect((await postToPeer('/hashkv', body)).body).toContain('not a number')
  })

  test('rejects an oversized request body', async () => {
    const body = '1'.repeat(64 * 1024 + 1)
    expect(await postToPeer('/hashkv', body)).toMatchObject({ status: 413 })
    expect(await postToPeer(FORWARDED[0]!, body)).toEqual({
      status: 422,
      body: '{"code":3,"message":"etcdserver: request is too large"}\n',
    })
  })

  test('rejects an unauthorised request before reading the body', async () => {
    for (const path of PATHS) expect((await postToPeer(path, undefined, 'f')).status).toBe(412)
    expect((await postToPeer('/state')).status).toBe(401)
    expect((await postToPeer('/unknown')).status).toBe(404)
  })
})
