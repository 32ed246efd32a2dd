import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import {
  builtProgram,
  Child,
  createCluster,
  etcd,
  Member,
  type Product,
  startCluster,
} from '../src/index.ts'

/** Creates a fake server that runs `script` and ignores command-line flags. */
function scripted(script: string): Product {
  return { name: 'script', command: [process.execPath, '-e', script, '--'] }
}

const STAY = 'setInterval(() => {}, 1_000)'
const SERVE = `console.error('ready to serve client requests'); ${STAY}`

test('disposing a cluster kills all members, even paused ones, and deletes their data', async ({
  skip,
}) => {
  skip(process.platform === 'win32', 'Windows has no SIGSTOP')
  const cluster = await startCluster(scripted(SERVE), { size: 2 })
  cluster.members[0]!.pause()
  await cluster[Symbol.asyncDispose]()
  for (const { process } of cluster.members)
    expect(await process.exited).toMatchObject({ signal: 'SIGKILL' })
  expect(existsSync(cluster.directory)).toBe(false)
})

test('disposing a cluster kills both processes if a member was started twice', async () => {
  const cluster = await startCluster(scripted(SERVE), { size: 1 })
  const [member] = cluster.members as [Member]
  await using first = member.process
  member.start()
  await cluster[Symbol.asyncDispose]()
  expect(() => process.kill(first.pid, 0)).toThrow('ESRCH')
})

test('a startup failure stops the cluster and reports the cause', async () => {
  const refusing = scripted(
    `console.error('earlier\\ncoracle: no such flag'); process.exitCode = 1`,
  )
  const cluster = await createCluster(
    (all, plan, place) => new Member(place === 0 ? scripted(STAY) : refusing, all, plan).start(),
    { size: 2 },
  )
  await expect(cluster.ready()).rejects.toMatchObject({
    name: 'StartError',
    message: 'no such flag',
    cause: { message: expect.stringContaining('earlier') },
  })
  expect(await cluster.members[0]!.process.exited).toMatchObject({ signal: 'SIGKILL' })
  expect(existsSync(cluster.directory)).toBe(false)
})

test('the startup error names the executable that was not found', async () => {
  await expect(startCluster(etcd('no-such-etcd'))).rejects.toThrow('spawn no-such-etcd ENOENT')
})

test("restart ignores the previous process's readiness message", async () => {
  await using cluster = await startCluster(scripted(SERVE), { size: 1 })
  const [member] = cluster.members as [Member]
  await member.kill()
  await member.ready()
  member.product = scripted('process.exitCode = 3')
  await expect(member.restart()).rejects.toThrow('it ended with exit code 3')
})

test('disposing a cluster cancels a pending member restart', async () => {
  const cluster = await startCluster(scripted(SERVE), { size: 1 })
  const refused = expect(cluster.members[0]!.restart()).rejects.toThrow('infra1 is disposed')
  await cluster[Symbol.asyncDispose]()
  await refused
})

test("writes to a child's stdin and captures its complete stderr", async () => {
  const script = `process.stdin.once('data', (line) => process.stderr.write(('got ' + line).trim(), () => process.exit()))`
  await using child = new Child([process.execPath, '-e', script])
  child.enter('this')
  expect(await child.exited).toEqual({ code: 0, signal: null, why: null })
  expect(child.output).toBe('got this')
})

test('builtProgram throws if the server was not rebuilt for the current test', () => {
  expect(() => builtProgram('main')).toThrow('not rebuilt for this test')
})
