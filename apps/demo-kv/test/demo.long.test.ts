import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { get, type IncomingMessage } from 'node:http'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MAX_MEMBERS, STORAGES, TRANSPORTS } from '@coracle/demo-kit'
import { type Program, startProgram } from '@coracle/tooling-processes/program'
import { freePortRange, isInstalled } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'

function startDemo(...args: readonly string[]): Program {
  return startProgram(process.execPath, [join(import.meta.dirname, '../dist/main.js'), ...args])
}

const findPortRange = (): Promise<number> => freePortRange(2 * MAX_MEMBERS)

async function startInteractive(...args: readonly string[]) {
  const demo = startDemo(`--port=${await findPortRange()}`, ...args)
  const output = await demo.printed('Ctrl-C')
  const follower = /curl -X PUT (\S+)\/kv/.exec(output)![1]!
  const request = async (line: string, body: string | null = null, headers = {}) => {
    const [method = '', path] = line.split(' ')
    const response = await fetch(`${follower}${path}`, { method, body, headers })
    return `${response.status} ${await response.text()}`.trim()
  }
  return { demo, follower, request, leaderPid: Number(/kill -9 (\d+)/.exec(output)![1]) }
}

/** The members are restored in turn, so on a slow machine the first warns that it waits for the others. */
const QUIET_RESTORE =
  /^(.*a restored cluster needs all its initial members once.*\n(\(Use .*\n)?)*$/

test.each(
  Object.keys(STORAGES).flatMap((storage) =>
    Object.keys(TRANSPORTS).map((transport) => [storage, transport]),
  ),
)(
  'the scripted mode loses no write with %s storage and %s transport',
  async (storage, transport) => {
    const layers = [`--storage=${storage}`, `--transport=${transport}`]
    const demo = startDemo('--scripted', `--port=${await findPortRange()}`, ...layers)
    const { code, stdout, stderr } = await demo.ended
    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringMatching(QUIET_RESTORE) })
    expect(stdout).toMatch(/\n3\. .*(n\d), which.*\1 installed a snapshot.*\n4\. /s)
    expect(stdout).toMatch(
      /\n4\. .*voters are (n\d, ){3}n\d\n.*\n5\. .*voters are (n\d, ){2}n\d\n/s,
    )
    expect(stdout).toContain('every acknowledged write (122)')
    expect(stdout).toMatch(/\n6\. .*n1, n2, n3 have every acknowledged write \(122\)/s)
  },
)

test('the interactive mode serves the API, survives a leader crash, and exits on Ctrl-C', async () => {
  const { demo, follower, request, leaderPid } = await startInteractive()
  const watch = (await fetch(`${follower}/watch?prefix=a/`)).body!.getReader()
  expect(await request('PUT /kv/a/%C3%A4', '1')).toBe('200 {"revision":2}')
  expect(String(Buffer.from((await watch.read()).value))).toContain('"key":"a/ä","value":"1"')
  await watch.cancel()
  expect(await request('PUT /kv/a/ä?expect=0', '2')).toMatch(/^412/)
  expect(await request('PUT /kv/a/ä?expect=1', '2')).toMatch(/^200/)
  expect(await request('PUT /kv/session?ttl=2', 'active')).toMatch(/^200/)
  expect(await request('POST /kv/visits?add=5&ttl=2')).toContain('200 {"value":5,')
  expect(await request('POST /kv/visits?add=-6&min=0')).toMatch(/^409 .*below min/)
  process.kill(leaderPid, 'SIGKILL')
  await expect.poll(() => request('GET /kv')).toBe('200 {"a/ä":"2"}')
  await demo.printed('restarted')
  expect(await request('DELETE /kv/a/ä')).toContain('"deleted":1')
  demo.child.kill('SIGINT')
  expect(await demo.ended).toMatchObject({ code: 0, stderr: '' })
})

test('--restore starts from the backup of an earlier run', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-demo-backup-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const path = join(directory, 'kv.backup')
  const first = await startInteractive()
  await first.request('PUT /kv/a', '1')
  await writeFile(path, (await fetch(`${first.follower}/backup`)).body!)
  first.demo.child.kill('SIGINT')
  await first.demo.ended
  const { demo, request } = await startInteractive('--storage=file', `--restore=${path}`)
  expect(await request('GET /kv')).toBe('200 {"a":"1"}')
  demo.child.kill('SIGINT')
  expect(await demo.ended).toMatchObject({ code: 0, stderr: expect.stringMatching(QUIET_RESTORE) })
})

test.runIf(isInstalled('promtool'))('promtool accepts the metrics of every member', async () => {
  const { demo } = await startInteractive('--storage=memory')
  for (const url of (await demo.printed('Ctrl-C')).match(/(?<=listens on )\S+/g)!) {
    const response = await fetch(`${url}/metrics`)
    expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4')
    const input = await response.text()
    expect(input).toContain('coracle_kv_keys 0\n')
    execFileSync('promtool', ['check', 'metrics'], { input })
  }
  demo.child.kill('SIGINT')
  await demo.ended
})

test("the manual's alerts use only metrics that a store serves", async () => {
  const read = (file: string) => readFile(join(import.meta.dirname, '../../docs', file), 'utf8')
  const text = (await read('core/metrics.md')) + (await read('examples/core/alerts.yml'))
  const { demo, request } = await startInteractive('--storage=memory')
  const served = await request('GET /metrics')
  for (const name of text.match(/coracle_(raft|kv)_\w+/g)!)
    expect(served).toContain(`# TYPE ${name} `)
  demo.child.kill('SIGINT')
  await demo.ended
})

test('invalid requests are rejected and change nothing', async () => {
  const { demo, follower, request } = await startInteractive('--storage=memory')
  expect(await request('GET /kv/missing')).toMatch(/^404 .*does not exist/)
  expect(await request('DELETE /kv/')).toMatch(/^404 .*unknown route/)
  expect(await request('PUT /kv/%ff')).toMatch(/^400/)
  expect(await request('PUT /kv/a?ttl=soon')).toMatch(/^400 .*ttl/)
  expect(await request('POST /kv/a?add=1.5')).toMatch(/^400 .*add must be an integer/)
  expect(await request('POST /kv/a', '50')).toMatch(/^400 .*without a body/)
  expect(await request('PUT /kv/a?expected=1')).toMatch(/^400 .*unknown parameter expected/)
  expect(await request('PUT /kv/a', 'x'.repeat(2 << 20))).toMatch(/^413/)
  expect(await request('PUT /members/n4', '127.0.0.1:99999')).toMatch(/^400 .*host:port/)
  expect(await request('PUT /kv/a', '', { origin: 'http://example.test' })).toMatch(/^403/)
  const rebound = get(`${follower}/kv`, { headers: { host: 'example.test' } })
  const [response] = (await once(rebound, 'response')) as [IncomingMessage]
  expect(response.resume().statusCode).toBe(403)
  expect(await request('GET /kv')).toBe('200 {}')
  demo.child.kill('SIGINT')
  await demo.ended
})

test.each([
  ['--storage=constructor', '--storage must be one of memory, level, file'],
  ['--transport=udp', '--transport must be one of tcp, grpc'],
  ['--port=65535', '--port must be from 1 to 65526'],
  ['--store=level', "Unknown option '--store'"],
])('%s is rejected', async (flag, message) => {
  expect(await startDemo(flag).ended).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(message),
  })
})

test('a port conflict error suggests --port', async () => {
  const port = await findPortRange()
  await using server = createServer().listen(port + 1, '127.0.0.1')
  await once(server, 'listening')
  const { code, stderr } = await startDemo(`--port=${port}`).ended
  expect(stderr).toContain(`${port + 1}: choose other ports with --port`)
  expect(code).toBe(1)
})
