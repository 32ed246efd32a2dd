/** Tests the console's HTTP API, access checks and CLI commands without a browser. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { promisify } from 'node:util'
import type { KeyRange, Operation, RequestOf, ResponseOf } from '@coracle/console/api'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { concurrently, freePorts, until } from '@coracle/tooling-test-support'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseKey, formatKey } from '../../src/console/operations/key-text.ts'
import { Authority } from '../support/authority.ts'
import {
  builtProgram,
  startCluster,
  type TestCluster,
  type TestMember,
} from '../support/members.ts'
import { startLocalConsole } from './local-console.ts'

const FLAGS = [
  '--host-whitelist=127.0.0.1',
  '--enable-grpc-gateway=false',
  '--enable-console=false',
]

let cluster: TestCluster
let etcd: EtcdClient
const urlOf = (memberIndex: number): string =>
  `http://${cluster.members[memberIndex]!.address}/console/`

beforeAll(async () => {
  cluster = await startCluster({ options: (memberIndex) => ({ flags: [FLAGS[memberIndex]!] }) })
  etcd = etcdClient({ endpoints: cluster.members[0]!.address, timeoutMs: 30_000 })
})
afterAll(() => Promise.all([etcd.close(), cluster[Symbol.asyncDispose]()]))

function post(url: string, body: object, headers: object = {}): Promise<Response> {
  return fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  })
}

async function callApi<Name extends Operation>(
  name: Name,
  request: RequestOf<Name>,
  base = urlOf(0),
): Promise<ResponseOf<Name>> {
  const response = await post(`${base}api/${name}`, request)
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as ResponseOf<Name>
}

/** Returns the output of `coracle status`, ignoring its exit code. */
function status({ address }: TestMember, ...flags: readonly string[]): Promise<string> {
  const args = [builtProgram('main'), 'status', `--endpoints=${address}`, ...flags]
  return new Promise((resolve) => execFile(process.execPath, args, (_, stdout) => resolve(stdout)))
}

async function statusAsOtherHost(url: string): Promise<number | undefined> {
  const [response] = await once(get(url, { headers: { host: 'other.example' } }), 'response')
  return (response as IncomingMessage).resume().statusCode
}

test('any key round-trips through the text encoding', () => {
  const part = fc.oneof(
    fc.uint8Array({ maxLength: 3 }),
    fc.constantFrom('\\', 'x41', 'é', '\u202e'),
  )
  const survives = fc.property(fc.array(part), (parts) => {
    const key = Buffer.concat(parts.map((each) => Buffer.from(each)))
    expect(formatKey(key)).not.toMatch(/\p{C}/u)
    expect(parseKey(formatKey(key))).toEqual(key)
  })
  fc.assert(survives, { seed: 1, numRuns: 1_000 })
})

test('serves the page with a strict CSP unless the console or gateway is disabled', async () => {
  const responses = await Promise.all(
    [0, 1, 2].map((memberIndex) => fetch(urlOf(memberIndex).slice(0, -1))),
  )
  expect(responses.map((response) => response.status)).toEqual([200, 404, 404])
  expect(responses[0]!.headers.get('content-security-policy')).toContain("default-src 'none'")
  expect(responses[0]!.headers.has('access-control-allow-origin')).toBe(false)
  expect(await statusAsOtherHost(urlOf(0))).toBe(421)
  const script = await fetch(`${urlOf(0)}main.js`, { method: 'HEAD' })
  expect(script.status).toBe(200)
  expect(Number(script.headers.get('content-length'))).toBeLessThan(150_000)
})

test.each([
  { origin: 'http://other.example' },
  { 'sec-fetch-site': 'same-site' },
  { 'sec-fetch-site': 'cross-site', 'x-coracle-console': '1' },
  { 'content-type': 'text/plain' },
])('rejects a write request with the headers %j', async (headers) => {
  const response = await post(
    `${urlOf(0)}api/put`,
    { key: 'foreign', value: '', modRevision: 0 },
    headers,
  )
  expect([response.status, await etcd.get('foreign')]).toEqual([403, null])
  expect(await response.json()).toMatchObject({ reason: 'refused' })
})

test('accepts same-origin requests through a Host-rewriting proxy, but rejects other origins', async () => {
  const origin = 'http://console.example'
  const url = `${urlOf(0)}api/cluster`
  expect((await post(url, {}, { origin, 'x-coracle-console': '1' })).status).toBe(200)
  const preflight = await fetch(url, {
    method: 'OPTIONS',
    headers: { origin, 'access-control-request-headers': 'content-type, x-coracle-console' },
  })
  expect([preflight.status, preflight.headers.get('access-control-allow-origin')]).toEqual([
    403,
    null,
  ])
})

test('pagination returns each child of a prefix once, with its key count', async () => {
  const wanted = Array.from({ length: 130 }, (_, i) => [
    { key: `t/${100 + i}`, count: null },
    { key: `t/${100 + i}/`, count: i % 64 === 1 ? 120 : 1 + (i % 3) },
  ]).flat()
  const keys = wanted.flatMap(({ key, count }) =>
    Array.from({ length: count ?? 1 }, (_, i) => (i === 0 ? key : `${key}${i}/x`)),
  )
  await concurrently(keys.length, 100, (i) => etcd.put(keys[i]!, ''))
  const found = []
  for (let from: string | null = 't/'; from !== null;) {
    const page: ResponseOf<'children'> = await callApi('children', { prefix: 't/', from })
    expect(page.children.length).toBeLessThanOrEqual(100)
    found.push(...page.children)
    from = page.next
  }
  expect(found).toEqual(wanted)
})

test('lists and counts only the child keys within the requested range', async () => {
  await concurrently(150, 50, (i) => etcd.put(`r/a/${100 + i}`, ''))
  await etcd.put('r/b', '')
  const within = async (range: KeyRange) =>
    (await callApi('children', { prefix: 'r/', from: 'r/', range })).children
  expect(await within({ from: 'r/a/110', to: 'r/a/230' })).toEqual([{ key: 'r/a/', count: 120 }])
  expect(await within({ from: 'r/a/249' })).toEqual([
    { key: 'r/a/', count: 1 },
    { key: 'r/b', count: null },
  ])
  expect(await within({ from: 's' })).toEqual([])
})

test('every operation enforces role permissions', async () => {
  await using own = await startCluster({ size: 1, flags: ['--bcrypt-cost=4'] })
  const { address } = own.members[0]!
  await using admin = etcdClient({ endpoints: address, timeoutMs: 30_000 })
  const lease = await admin.leases.grant(600)
  const { revision } = await admin.put('secret', 'v', { lease })
  const member = (await admin.members.list()).members[0]!.id.toString(16)
  for (const name of ['root', 'ann']) {
    await admin.users.add({ name, password: name })
    await admin.roles.add(name)
    await admin.users.grantRole({ user: name, role: name })
  }
  // A permission on the key `s` does not cover the prefix `s`.
  await admin.roles.grantPermission('ann', { keys: 's', access: 'read' })
  await admin.auth.enable()
  const base = `http://${address}/console/`
  const { token } = await callApi('signIn', { user: 'ann', password: 'ann' }, base)
  const key = { key: 'secret', value: '', revision, modRevision: revision }
  const prefix = { prefix: 's', from: 's', listed: 's', revision, mayReadValues: true }
  const table = { database: 'secret/', table: 't' }
  const job = { database: 'secret/', queue: 'q', verb: 'retry', id: 'a', dueAt: 0, revision }
  type ForAnyUser = 'signIn' | 'cluster' | 'enclosingDatabase'
  const requests: Record<Exclude<Operation, ForAnyUser> | 'changes', object> = {
    get: key,
    put: key,
    delete: key,
    history: key,
    children: prefix,
    changes: prefix,
    usage: prefix,
    deletions: prefix,
    previewDelete: prefix,
    deletePrefix: prefix,
    previewRestore: prefix,
    restore: prefix,
    databases: prefix,
    contents: table,
    rows: { ...table, values: [], reverse: false },
    putRow: { ...table, key: '"a"', value: null, modRevision: 0 },
    jobs: { ...job, state: 'dead' },
    changeDeadJob: job,
    changeDeadJobs: job,
    cancelJob: job,
    leases: { offset: 0 },
    lease: { id: lease.id.toString(16) },
    locks: {},
    grants: { user: 'root' },
    mayWrite: { user: 'root' },
    activity: {},
    writers: prefix,
    backup: {},
    moveLeader: { id: member },
    disarm: { memberId: member, type: 'NOSPACE' },
  }
  for (const [name, request] of Object.entries(requests))
    for (const headers of [{}, { 'x-etcd-token': token }])
      expect.soft((await post(`${base}api/${name}`, request, headers)).status, name).toBe(403)
  expect((await post(`${base}api/cluster`, {})).status).toBe(403)
  expect((await post(`${base}api/cluster`, {}, { 'x-etcd-token': token })).status).toBe(200)
})

test('finds databases at any depth, except inside other databases', async () => {
  const keys = ['a/x', 'b/c/.catalog', 'b/c/t/.catalog', 'd/.deleted/t', 'e/f/g/.sessions/1']
  for (const key of keys) await etcd.put(`found/${key}`, '')
  expect(await callApi('databases', { prefix: 'found/' })).toEqual({
    prefixes: ['found/d/', 'found/b/c/', 'found/e/f/g/'],
    isComplete: true,
  })
  expect(await callApi('enclosingDatabase', { key: 'found/b/c/t/row' })).toBe('found/b/c/')
  expect(await callApi('enclosingDatabase', { key: 'found/b/row' })).toBe(null)
})

test('deleting or restoring a prefix does not discard concurrent writes', async () => {
  await etcd.put('d/1', 'old')
  const shown = await callApi('previewDelete', { prefix: 'd/' })
  const { revision } = await etcd.put('d/2', 'old')
  await expect(callApi('deletePrefix', { prefix: 'd/', revision: shown.revision })).rejects.toThrow(
    'conflict',
  )
  await callApi('deletePrefix', { prefix: 'd/', revision })
  await etcd.put('d/1', 'new')
  expect(await callApi('previewRestore', { prefix: 'd/', revision })).toEqual({
    count: 1,
    keys: ['d/2'],
  })
  await callApi('restore', { prefix: 'd/', revision })
  expect((await etcd.range({ prefix: 'd/' })).pairs.map(({ text }) => text)).toEqual(['new', 'old'])
})

test('restoring a deletion skips the keys that a later revision deleted', async () => {
  for (const key of ['e/1', 'e/2', 'e/3']) await etcd.put(key, 'old')
  const { revision } = await etcd.delete({ prefix: 'e/' })
  await etcd.put('e/2', 'new')
  await etcd.delete('e/2')
  const request = { prefix: 'e/', revision: revision - 1, until: revision }
  expect(await callApi('previewRestore', request)).toEqual({ count: 2, keys: ['e/1', 'e/3'] })
  await callApi('restore', request)
  const { pairs } = await etcd.range({ prefix: 'e/' })
  expect(pairs.map(({ keyText }) => keyText)).toEqual(['e/1', 'e/3'])
})

test('restoring a deletion fails if its history was compacted', async () => {
  await etcd.put('f/1', 'old')
  const { revision } = await etcd.delete('f/1')
  await etcd.compact((await etcd.put('other', '')).revision)
  const request = { prefix: 'f/', revision: revision - 1, until: revision }
  await expect(callApi('restore', request)).rejects.toThrow('compacted')
})

test('reports changes to the displayed keys even when another prefix has heavy write traffic', async () => {
  const { body } = await post(`${urlOf(0)}api/changes`, { prefix: 'c/', listed: 'c/quiet/' })
  const busy = Array.from({ length: 100 }, (_, i) => `c/busy/${i}`)
  const { revision } = await etcd.txn({
    success: ['c/quiet/key', ...busy].map((put) => ({ put, value: '' })),
  })
  let text = ''
  for await (const part of body!.pipeThrough(new TextDecoderStream()))
    if ((text += part).split('\n').length > 2) break
  expect(JSON.parse(text.split('\n')[1]!)).toEqual({
    keys: null,
    changes: [{ key: 'c/quiet/key', revision, type: 'created' }],
  })
})

test('lists leases and locks', async () => {
  const leases = await Promise.all(Array.from({ length: 40 }, () => etcd.leases.grant(600)))
  const keys = Array.from({ length: 100 }, (_, i) => `l/${100 + ((37 * i + 50) % 100)}`)
  await etcd.txn({ success: keys.map((put) => ({ put, value: '', lease: leases[0]! })) })
  await Promise.all(
    leases.map((lease) => etcd.put(`lock/${lease.id}/${lease.id.toString(16)}`, '', { lease })),
  )
  const listed = await callApi('leases', { offset: 0 })
  expect(listed.leases).toHaveLength(40)
  expect(listed.leases.find(({ count }) => count === 101)?.keys).toEqual([
    'l/100',
    'l/101',
    'l/102',
  ])
  expect((await callApi('locks', {})).locks).toHaveLength(40)
})

test('a backup download URL is single-use, and its response includes Content-Length', async () => {
  const link = urlOf(0) + (await callApi('backup', {})).url
  const response = await fetch(link)
  const { byteLength } = await response.arrayBuffer()
  expect(byteLength % 512).toBe(32)
  expect(response.headers.get('content-length')).toBe(String(byteLength))
  expect((await fetch(link)).status).toBe(404)
})

test('the activity report includes clients of other members', async () => {
  await using other = etcdClient({ endpoints: cluster.members[1]!.address, timeoutMs: 30_000 })
  using unread = await other.raw.open('etcdserverpb.Watch/Watch')
  for (let i = 0; i < 20; i++) unread.send({ create_request: { key: Buffer.from('big/key') } })
  const activity = await until('a watcher lags', async () => {
    await other.put('big/key', Buffer.alloc(300_000))
    const answer = await callApi('activity', {})
    return answer.laggingWatchers.length > 0 ? answer : null
  })
  expect(activity.laggingWatchers[0]).toMatchObject({
    member: 'infra2',
    client: '127.0.0.1',
    key: 'big/key',
  })
  expect(activity.prefixes).toContainEqual(
    expect.objectContaining({ prefix: 'big/', client: '127.0.0.1' }),
  )
  expect(activity.missing).toEqual(['infra3'])
  await other.put('big/er/key', Buffer.alloc(300_000))
  expect(await callApi('writers', { prefix: 'big/' })).toMatchObject([
    { prefix: 'big/er/', client: '127.0.0.1' },
  ])
})

test('coracle du lists the largest child prefixes and aggregates the rest', async () => {
  for (const key of ['du/a/1', 'du/a/1', 'du/a/2', 'du/b'])
    await etcd.put(key, Buffer.alloc(100 << 10))
  const args = ['du', 'du/', '--limit=1', `--endpoints=${cluster.members[0]!.address}`]
  const { stdout } = await promisify(execFile)(process.execPath, [builtProgram('main'), ...args])
  expect(`\n${stdout}`).toBe(`
      SIZE       LIVE    HISTORY       KEYS  PREFIX
   300 KiB    200 KiB    100 KiB          2  du/a/
   100 KiB    100 KiB        0 B          1  (all smaller ones)
   400 KiB    300 KiB    100 KiB          3  (total)
`)
})

test('coracle console requires the secret token in its URL', async () => {
  using authority = new Authority()
  const { certFile, keyFile } = authority.issue()
  const flags = [
    `--cert-file=${certFile}`,
    `--key-file=${keyFile}`,
    `--trusted-ca-file=${authority.caFile}`,
    '--client-cert-auth',
  ]
  await using secure = await startCluster({ size: 1, secure: { clients: true }, flags })
  await using local = await startLocalConsole([
    `--endpoints=https://${secure.members[0]!.address}`,
    `--cacert=${authority.caFile}`,
    `--cert=${certFile}`,
    `--key=${keyFile}`,
  ])
  expect(await callApi('cluster', {}, local.url)).toMatchObject({ members: [{ name: 'infra1' }] })
  for (const path of ['/', `/${'0'.repeat(32)}/`])
    expect((await fetch(new URL(path, local.url))).status).toBe(403)
  expect(await statusAsOtherHost(local.url)).toBe(421)
})

test('coracle status reports the same election, disk and version data as the console', async () => {
  for (let moves = 0; moves < 5; moves++) {
    const { members, leaderId } = await callApi('cluster', {})
    await callApi('moveLeader', { id: members.find(({ id }) => id !== leaderId)!.id })
  }
  await etcd.put('settled', '')
  const stdout = await status(cluster.members[0]!, '--write-out=json')
  expect(stdout).toMatch(/has elected a leader \d+ times/)
  expect(stdout).toMatch(/"fsyncMs":[\d.]*[1-9]/)
  expect(stdout).toContain(
    `"version":"${(await callApi('cluster', {})).members[0]?.status?.version}"`,
  )
})

test('coracle status distinguishes unreachable members from failed members', async () => {
  const ports = await freePorts(3)
  await using hidden = await startCluster({
    options: (memberIndex) => ({
      flags: [`--advertise-client-urls=http://127.0.0.1:${ports[memberIndex]}`],
    }),
  })
  const leader = await hidden.leader()
  expect(await status(leader)).toContain('WARNING: The cluster has a quorum, but')
  await Promise.all(hidden.members.filter((each) => each !== leader).map((each) => each.kill()))
  expect(await status(leader)).toMatch(/CRITICAL: .* needs 2 of its 3 voting members/)
})

test('measures member downtime from the last contact with the leader', async () => {
  await cluster.members[2]!.kill()
  const sentence = /infra3 has not responded for \d+ s. The cluster works/
  await using local = await startLocalConsole([`--endpoints=${cluster.members[0]!.address}`])
  await expect.poll(() => status(cluster.members[0]!)).toMatch(sentence)
  expect((await callApi('cluster', {}, local.url)).findings[0]?.text).toMatch(sentence)
})

test('a member reports quorum loss and still lists its keys', async () => {
  await etcd.put('last', 'v')
  await Promise.all(cluster.members.slice(1).map((member) => member.kill()))
  expect((await callApi('cluster', {})).findings[0]?.text).toContain(
    'needs 2 of its 3 voting members',
  )
  expect(await callApi('get', { key: 'last', revision: 0 })).toMatchObject({ value: 'dg==' })
  const linearizable = await Promise.allSettled([
    callApi('get', { key: 'last', revision: 0, isLinearizable: true }),
    callApi('children', { prefix: '', from: '', isLinearizable: true }),
    callApi('history', { key: 'last', revision: 0, isLinearizable: true }),
    callApi('deletions', { prefix: '', isLinearizable: true }),
  ])
  for (const result of linearizable)
    expect(result).toMatchObject({ reason: { message: expect.stringContaining('"unavailable"') } })
})
