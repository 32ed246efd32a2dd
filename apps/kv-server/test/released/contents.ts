/**
 * Writes and reads the test data for the release compatibility fixtures. Existing fixtures contain
 * this data, so add new items instead of changing existing ones.
 */

// oxlint-disable-next-line typescript/no-explicit-any -- JSON of whatever was asked for
type Answer = Record<string, any>
type ApiCall = (path: string, body?: object) => Promise<Answer>

const ALL = { key: 'AA==', range_end: 'AA==' }
const ROOT = { name: 'root', password: 'of all evil' }
const GUEST = { name: 'guest', password: 'by the door' }

const b64 = (text: string): string => Buffer.from(text).toString('base64')

function apiClient(address: string, token = ''): ApiCall {
  return async (path, body = {}) => {
    const response = await post(address, path, body, token)
    const text = await response.text()
    if (!response.ok) throw new Error(`${path}: ${(JSON.parse(text) as Answer)['message']}`)
    return JSON.parse(text) as Answer
  }
}

function post(address: string, path: string, body: object, token: string): Promise<Response> {
  return fetch(`http://${address}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
    headers: { authorization: token },
    signal: AbortSignal.timeout(20_000),
  })
}

async function tokenOf(address: string, user: object): Promise<string> {
  return (await apiClient(address)('auth/authenticate', user))['token'] as string
}

/** Writes keys, leases, users and roles, and enables authentication. */
export async function writeContents(address: string): Promise<void> {
  const callApi = apiClient(address)
  const put = (key: string, value: string, more: object = {}): Promise<Answer> =>
    callApi('kv/put', { key: b64(key), value: b64(value), ...more })
  for (let round = 1; round <= 4; round += 1)
    for (let i = 0; i < 20; i += 1) await put(`key/${i}`, `${round} of ${i}`)
  await callApi('kv/deleterange', { key: b64('key/1'), range_end: b64('key/2') })
  await put('empty', '')
  await put('ключ/鍵', 'значение 値')
  await callApi('kv/put', { key: '/wABAv4=', value: b64('long '.repeat(500)) })
  await callApi('kv/txn', {
    compare: [{ key: b64('empty'), target: 'VERSION', result: 'EQUAL', version: 1 }],
    success: ['txn/a', 'txn/b'].map((key) => ({ request_put: { key: b64(key) } })),
  })
  // Use a ten-year TTL, so that the leases outlive the fixtures.
  for (const ID of [7001, 7002]) await callApi('lease/grant', { ID, TTL: 315_360_000 })
  await put('leased/a', '1', { lease: 7001 })
  await put('leased/b', '2', { lease: 7001 })
  const peerURLs = ['http://127.0.0.1:1']
  const { member } = await callApi('cluster/member/add', { peerURLs, isLearner: true })
  await callApi('cluster/member/remove', { ID: member.ID as string })
  await callApi('kv/compaction', { revision: 40 })
  await callApi('auth/role/add', { name: 'root' })
  await callApi('auth/role/add', { name: 'reader' })
  const perm = { permType: 'READ', key: b64('key/'), range_end: b64('key0') }
  await callApi('auth/role/grant', { name: 'reader', perm })
  await callApi('auth/user/add', ROOT)
  await callApi('auth/user/add', GUEST)
  await callApi('auth/user/grant', { user: 'root', role: 'root' })
  await callApi('auth/user/grant', { user: 'guest', role: 'reader' })
  await callApi('auth/enable')
  const asRoot = apiClient(address, await tokenOf(address, ROOT))
  for (let i = 0; i < 5; i += 1) await asRoot('kv/put', { key: b64('last'), value: b64(`${i}`) })
}

/** Downloads a snapshot in the `etcdctl snapshot save` format. */
export async function backupOf(address: string): Promise<Uint8Array> {
  const response = await post(address, 'maintenance/snapshot', {}, await tokenOf(address, ROOT))
  const lines = (await response.text()).trimEnd().split('\n')
  const blobs = lines.map((line) => (JSON.parse(line) as Answer)['result'].blob as string)
  return Buffer.concat(blobs.map((blob) => Buffer.from(blob ?? '', 'base64')))
}

/** Returns a deterministic dump of all data, one item per line. */
export async function inventory(address: string): Promise<readonly string[]> {
  const callApi = apiClient(address, await tokenOf(address, ROOT))
  const lines: string[] = []
  const record = (what: string, answer: unknown): void => {
    lines.push(`${what}: ${typeof answer === 'string' ? answer : JSON.stringify(answer)}`)
  }
  const latest = Number((await callApi('kv/range', ALL))['header'].revision)
  for (const revision of [39, 40, 80, 90, latest]) {
    const answer = await callApi('kv/range', { ...ALL, revision }).catch(String)
    if (typeof answer === 'string') record(`revision ${revision}`, answer)
    else for (const each of answer['kvs'] as object[]) record(`revision ${revision}`, each)
  }
  record('hash', (await callApi('maintenance/hashkv', { revision: latest }))['hash'])
  for (const event of await eventsOf(address, 41, latest)) record('event', event)
  for (const { ID } of (await callApi('lease/leases'))['leases'] as { ID: string }[]) {
    const { grantedTTL, keys } = await callApi('lease/timetolive', { ID, keys: true })
    record(`lease ${ID}`, { grantedTTL, keys })
  }
  for (const name of (await callApi('auth/user/list'))['users'] as string[])
    record(`user ${name}`, (await callApi('auth/user/get', { name }))['roles'])
  for (const role of (await callApi('auth/role/list'))['roles'] as string[])
    record(`role ${role}`, (await callApi('auth/role/get', { role }))['perm'] ?? [])
  const asGuest = apiClient(address, await tokenOf(address, GUEST))
  record('guest reads', (await asGuest('kv/range', { key: b64('key/3') }))['kvs'])
  record('guest writes', await asGuest('kv/put', { key: b64('key/3') }).catch(String))
  record('a wrong password', await tokenOf(address, { ...GUEST, password: '' }).catch(String))
  return lines
}

/** Returns all events in the revision range. */
async function eventsOf(address: string, from: number, to: number): Promise<readonly object[]> {
  const create_request = { ...ALL, start_revision: from }
  const token = await tokenOf(address, ROOT)
  const { body } = await post(address, 'watch', { create_request }, token)
  const events: { kv: { mod_revision: string } }[] = []
  let rest = ''
  for await (const chunk of body ?? []) {
    const lines = (rest + Buffer.from(chunk as Uint8Array).toString()).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) events.push(...((JSON.parse(line) as Answer)['result'].events ?? []))
    if (Number(events.at(-1)?.kv.mod_revision) >= to) break
  }
  return events
}
