/** Tests systemd notifications for units with `Type=notify`. */
import { spawnSync } from 'node:child_process'
import { open, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isInstalled, until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { recordRemoval } from '../../../src/member/data-dir/identity.ts'
import { startMember } from '../../../src/tools/processes/index.ts'
import {
  builtProgram,
  createCluster,
  startCluster,
  type TestMember,
} from '../../support/members.ts'
import { type Notice, NotifySocket } from '../../support/notify-socket.ts'

test.runIf(process.platform === 'linux').each(['in the file system', 'with an abstract name'])(
  'notifies systemd of readiness and shutdown through a socket %s',
  async (kind) => {
    await using cluster = await createCluster({ size: 1 })
    const [{ flags, process: first }] = cluster.members as [TestMember]
    await first[Symbol.asyncDispose]()
    const path = join(cluster.directory, 'notify')
    const address = kind === 'in the file system' ? path : `@${path}`
    using manager = new NotifySocket(address)
    const heard = (wanted: string): Promise<Notice> =>
      until(`the manager hears ${wanted}`, async () => {
        const notice = manager.take()
        return notice?.state === wanted ? notice : null
      })

    await using member = startMember({
      program: builtProgram('main'),
      flags,
      env: { ...process.env, NOTIFY_SOCKET: address, WATCHDOG_USEC: '200000' },
    })
    const { pid } = member
    expect(await heard('READY=1')).toEqual({ state: 'READY=1', pid })
    await member.ready
    expect(await heard('WATCHDOG=1')).toMatchObject({ pid })
    member.kill('SIGTERM')
    expect(await heard('STOPPING=1')).toMatchObject({ pid })
    expect(await member.exited).toMatchObject({ code: 0 })
  },
)

test.runIf(process.platform === 'linux')(
  'a removed member reports readiness before exiting, so that systemd does not restart it',
  async () => {
    await using cluster = await startCluster({ size: 1 })
    const [member] = cluster.members as [TestMember]
    await member.kill()
    await recordRemoval(member.plan)
    const address = join(cluster.directory, 'notify')
    using manager = new NotifySocket(address)
    const { status } = spawnSync(process.execPath, [builtProgram('main'), ...member.flags], {
      env: { ...process.env, NOTIFY_SOCKET: address },
    })
    expect([status, manager.take()?.state]).toEqual([0, 'READY=1'])
  },
)

test.each([
  ['is', /^<2>\{"level":"fatal"/m],
  ['is not', /^\{"level":"fatal"/m],
])('adds syslog prefixes only for journald (case: stderr %s the journal)', async (is, line) => {
  await using cluster = await startCluster({ size: 1 })
  const [{ flags }] = cluster.members as [TestMember]
  const path = join(cluster.directory, 'journal')
  const journal = await open(path, 'w')
  const { dev, ino } = await journal.stat({ bigint: true })
  // Start a second process on the same data directory, so that it logs a fatal error.
  spawnSync(process.execPath, [builtProgram('main'), ...flags], {
    env: { ...process.env, JOURNAL_STREAM: `${dev}:${is === 'is' ? ino : 0}` },
    stdio: ['ignore', 'ignore', journal.fd],
  })
  await journal.close()
  expect(await readFile(path, 'utf8')).toMatch(line)
})

test('a member logs a warning and keeps serving if it cannot notify systemd', async () => {
  await using cluster = await createCluster({ size: 1 })
  const [{ flags, process: first }] = cluster.members as [TestMember]
  await first[Symbol.asyncDispose]()
  const lines: string[] = []
  await using member = startMember({
    program: builtProgram('main'),
    flags,
    env: { ...process.env, NOTIFY_SOCKET: join(cluster.directory, 'nobody') },
    onLine: ({ msg }) => lines.push(msg),
  })
  await member.ready
  await until('it is told', async () =>
    lines.some((line) => line.startsWith('failed to notify systemd: ')) ? true : null,
  )
})

test.runIf(isInstalled('systemd-analyze')).for(['coracle.service', 'coracle-backup.service'])(
  'systemd accepts the unit %s',
  async (name) => {
    await using cluster = await createCluster({ size: 1 })
    const unit = await readFile(join(import.meta.dirname, '../../../deploy', name), 'utf8')
    // `systemd-analyze verify` requires the ExecStart program to exist.
    const path = join(cluster.directory, name)
    await writeFile(path, unit.replace(/^ExecStart=coracle\b/m, `ExecStart=${process.execPath}`))
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', path], { encoding: 'utf8' })
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
  },
)

test('the systemd unit has a system call filter that is compatible with V8', async () => {
  const unit = await readFile(join(import.meta.dirname, '../../../deploy/coracle.service'), 'utf8')
  expect(unit).toMatch(/^SystemCallFilter=.* @pkey$/m)
  expect(unit).toMatch(/^SystemCallErrorNumber=EPERM$/m)
})
