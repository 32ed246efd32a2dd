/**
 * Tests the release archives in a chroot that contains only a shell and shared libraries. This
 * verifies that they work without a system Node.js.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts, until } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { directClient, listTexts } from '../support/direct-client.ts'
import { NotifySocket } from '../support/notify-socket.ts'
import { WITH_REGISTRY } from '../support/registry.ts'

const REPOSITORY = join(import.meta.dirname, '../../../..')
const PACKING_MS = 600_000
/** `e_machine` values in the ELF header; see elf(5). */
const MACHINES: Readonly<Record<string, number>> = { x64: 62, arm64: 183 }

const folder = mkdtempSync(join(tmpdir(), 'coracle-archives-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Verifies and unpacks the archive for an architecture. */
function unpacked(arch: string, into: string): string {
  const archive = readdirSync(folder).find((name) => name.endsWith(`-${arch}.tar.gz`)) ?? ''
  execFileSync('sha256sum', ['--check', `${archive}.sha256`], { cwd: folder })
  mkdirSync(into)
  execFileSync('tar', ['-xzf', archive, '-C', into, '--strip-components=1'], { cwd: folder })
  return into
}

/** Lists the Node.js binary and native modules (LevelDB and koffi). */
function programsIn(root: string): readonly string[] {
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' })
  return files.filter((path) => path === 'lib/node' || path.endsWith('.node'))
}

/** Creates a root directory with a shell and the programs' shared libraries. */
function emptyRoot(programs: readonly string[]): string {
  const root = join(folder, 'root')
  for (const program of programs) {
    const libraries = execFileSync('ldd', [program], { encoding: 'utf8' }).matchAll(/\/\S+/g)
    for (const [path] of libraries) cpSync(realpathSync(path), join(root, path))
  }
  mkdirSync(join(root, 'bin'))
  for (const program of ['sh', 'readlink'])
    cpSync(realpathSync(`/bin/${program}`), join(root, 'bin', program))
  return root
}

/** Returns a systemd unit's environment, with %S expanded. */
function environmentOf(unit: string): NodeJS.ProcessEnv {
  const lines = readFileSync(unit, 'utf8').matchAll(/^Environment=(\w+)=(.*)$/gm)
  return Object.fromEntries(
    [...lines].map(([, name, value]) => [
      name,
      value?.replace('%S', '/var/lib').replace('%C', '/var/cache'),
    ]),
  )
}

// These tests require GNU tar and Linux namespaces.
describe.runIf(process.platform === 'linux')('Linux release archives', () => {
  beforeAll(() => {
    execFileSync(process.execPath, ['tooling/tasks/archives.js', folder], {
      cwd: REPOSITORY,
      env: WITH_REGISTRY,
      stdio: 'pipe',
    })
  }, PACKING_MS)

  test.each(['x64', 'arm64'])(
    'the %s archive contains only binaries for that architecture',
    (arch) => {
      const root = unpacked(arch, join(folder, `of-${arch}`))
      const programs = programsIn(root)
      expect(programs.length).toBeGreaterThanOrEqual(3)
      for (const program of programs)
        expect([program, readFileSync(join(root, program)).readUInt16LE(18)]).toEqual([
          program,
          MACHINES[arch],
        ])
    },
  )

  test("the server starts with the systemd unit's environment and reports readiness", async () => {
    const installed = unpacked(process.arch, join(folder, 'here'))
    // Skip the musl build of LevelDB.
    const programs = programsIn(installed).filter((path) => !path.includes('musl'))
    const root = emptyRoot([
      '/bin/sh',
      '/bin/readlink',
      ...programs.map((path) => join(installed, path)),
    ])
    cpSync(installed, join(root, 'opt/coracle'), { recursive: true })
    symlinkSync('/opt/coracle/bin/coracle', join(root, 'bin/coracle'))

    const [client = 0, peer = 0] = await freePorts(2)
    const [clients, peers] = [client, peer].map((port) => `http://127.0.0.1:${port}`)
    const address = `@coracle-${process.pid}`
    using manager = new NotifySocket(address)
    const member = spawn('unshare', ['--map-root-user', `--root=${root}`, '/bin/coracle'], {
      env: {
        PATH: '/bin',
        ...environmentOf(join(installed, 'coracle.service')),
        ETCD_LISTEN_CLIENT_URLS: clients,
        ETCD_ADVERTISE_CLIENT_URLS: clients,
        ETCD_LISTEN_PEER_URLS: peers,
        ETCD_INITIAL_ADVERTISE_PEER_URLS: peers,
        ETCD_INITIAL_CLUSTER: `default=${peers}`,
        NOTIFY_SOCKET: address,
      },
      stdio: 'ignore',
    })
    const exited = once(member, 'exit')
    try {
      const heard = (): Promise<unknown> =>
        until('the service manager is notified', () => Promise.resolve(manager.take()))
      expect(await heard()).toEqual({ state: 'READY=1', pid: member.pid })
      await using connection = directClient(`127.0.0.1:${client}`)
      await connection.put('greeting', 'hello')
      expect((await listTexts(connection, 'greeting')).get('greeting')).toBe('hello')
      member.kill('SIGTERM')
      expect(await heard()).toEqual({ state: 'STOPPING=1', pid: member.pid })
      expect(await exited).toEqual([0, null])
      expect(existsSync(join(root, 'var/lib/coracle/member.json'))).toBe(true)
    } finally {
      member.kill('SIGKILL')
    }
  })
})
