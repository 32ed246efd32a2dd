/** Runs the operations guides in order against a single cluster. */
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually, freePorts, isInstalled } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { blocksOf, pageOf, shell } from './guide.ts'
import { Machine } from './machine.ts'

const ALERTS = new URL('../../deploy/alerts.yml', import.meta.url)
const rules = await readFile(ALERTS, 'utf8')
const directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
const ports = await freePorts(9)
const machine = (name: string): Machine => new Machine(join(directory, name), ports)
const [own, a, b, c] = [machine('own'), machine('a'), machine('b'), machine('c')]
const members = Object.entries({ a, b, c })

afterAll(async () => {
  await Promise.all([a.kill(), b.kill(), c.kill()])
  await rm(directory, { recursive: true })
})

/**
 * Runs a code block on every member, replacing member `a`'s name and address with each member's
 * own.
 */
async function onEach(block: string | undefined): Promise<void> {
  await Promise.all(
    members.map(async ([name, member], memberIndex) => {
      const named = block?.replace(/(?<=name=)a/i, name)
      await member.run(
        named?.replaceAll(/(?<=urls=https?:\/\/10\.0\.0\.)1/gi, String(memberIndex + 1)),
      )
      await member.ready()
    }),
  )
}

const copy = (file: string, to: Machine, as = file): Promise<void> =>
  cp(join(own.root, file), join(to.root, as), { recursive: true })

/** Retries a code block until it succeeds. Used where the guide tells the reader to retry. */
const repeat = (block: string | undefined): Promise<string> => eventually(() => own.run(block))

const greetingAt = (host: number): Promise<string> =>
  own.run(`coracle get app/greeting --print-value-only --endpoints=https://10.0.0.${host}:2379`)

const hasTools = process.platform === 'linux' && isInstalled('openssl')

describe.runIf(hasTools)('operations guides', () => {
  const [certificates, configure, bootstrap, connect, addUsers, putAsApp] =
    blocksOf('server/machines')
  const [save, stop, restore] = ['snapshot save', 'systemctl stop', 'snapshot restore'].map(
    (text) => blocksOf('server/backup').find((block) => block.includes(text)),
  )
  const [remove, add, startLearner, findVoter] = blocksOf('server/replace-member')

  async function addC(): Promise<void> {
    await repeat(add)
    // Rerunning the `member add` step fails. It must not overwrite the settings file that the first
    // run created.
    await expect(own.run(add)).rejects.toThrow('coracle: etcdserver:')
    await copy('added-c.txt', c)
    await c.run(startLearner)
    await repeat(findVoter)
  }

  beforeAll(async () => {
    await mkdir(own.root)
    await own.run(certificates)
    for (const [name, member] of members) await copy(name, member, 'etc/coracle')
    await onEach(`mkdir /run/\n${configure}`)
    await onEach(bootstrap)
    await own.run(connect)
  })

  test('the documented deployment steps create a user restricted to a key prefix', async () => {
    await own.run(addUsers)
    expect(await own.run(putAsApp)).toBe('OK\n')
    await expect(own.run(putAsApp?.replace('app/', 'other/'))).rejects.toThrow('permission denied')
  })

  test('the documented service creates no cluster if its volumes are mounted late', async () => {
    await onEach(stop)
    for (const [, member] of members) await member.run('mv /var/lib/coracle /var/lib/unmounted')
    await Promise.all(
      members.map(([, member]) =>
        expect(member.run('systemctl start coracle\n')).rejects.toThrow(
          'cannot fetch cluster info',
        ),
      ),
    )
    await onEach(`rm -rf /var/lib/coracle
mv /var/lib/unmounted /var/lib/coracle
systemctl start coracle
`)
    expect(await greetingAt(1)).toBe('hello\n')
  })

  test('the documented certificate renewal works without a restart', async () => {
    const served = (host: number): Promise<string> =>
      own.run(`openssl s_client -connect 10.0.0.${host}:2379 -cert root.crt -key root.key |
        openssl x509 | cmp - ${'abc'[host - 1]}/server.crt`)
    await own.run(certificates)
    await expect(served(1)).rejects.toThrow('differ')
    for (const [name, member] of members) await copy(name, member, 'etc/coracle')
    for (const host of [1, 2, 3]) await eventually(() => served(host))
    expect(await greetingAt(1)).toBe('hello\n')
  })

  test('all metrics in the monitoring and troubleshooting guides exist', async () => {
    await a.run(`echo ETCD_AUDIT_LOG_PATH=/var/lib/coracle/audit.log >> /etc/coracle.env
systemctl restart coracle
`)
    const metrics = await (await fetch(own.here('http://10.0.0.1:2381/metrics'))).text()
    const quoted = rules + pageOf('server/monitoring') + pageOf('server/troubleshooting')
    for (const name of quoted.match(/\b(etcd|coracle|os|process)_\w+/g)!)
      expect(metrics).toContain(`# TYPE ${name.replace(/_bucket$/, '')} `)
  })

  test('the documented compaction and member repair steps work', async () => {
    const [usage, makeRoom, repair, compare] = blocksOf('server/disk')
    expect(await own.run(usage)).toContain('app/')
    expect(await own.run(makeRoom)).toContain('compacted revision 2')
    await a.kill()
    await a.run('rm /var/lib/coracle/data/state/*')
    await a.run(repair)
    expect(await greetingAt(1)).toBe('hello\n')
    expect(await own.run(compare)).toMatch(/, (\d+)\b.*\n.*, \1\b.*\n.*, \1\b/)
  })

  test('the documented upgrade procedure preserves the data', async () => {
    const [prepare, restart] = blocksOf('reference/upgrade')
    await own.run(prepare)
    await c.run(restart)
    expect(await greetingAt(3)).toBe('hello\n')
  })

  test('the steps in the Kubernetes guide increase the storage quota', async () => {
    const [configure, usage] = blocksOf('server/kubernetes').slice(-2)
    await c.run(configure)
    const metrics = await (await fetch(own.here('http://10.0.0.3:2381/metrics'))).text()
    expect(metrics).toContain(`etcd_server_quota_backend_bytes ${8 * 2 ** 30}`)
    expect(await own.run(`coracle put /registry/pods/a b\n${usage}`)).toContain('/registry/pods/')
  })

  test('the documented member replacement procedure replaces a failed voter', async () => {
    await c.kill()
    await repeat(remove)
    await addC()
    expect((await own.run('coracle member list')).match(/, started, .*, false$/gm)).toHaveLength(3)
  })

  test('the documented quorum loss procedure rebuilds the cluster from one member', async () => {
    await own.run(save)
    await Promise.all([b.kill(), c.kill()])
    const [copyOffline, force] = blocksOf('server/lost-quorum')
    expect(await a.run(copyOffline?.replaceAll('/mnt/backup', '.'))).toContain('LAST INDEX')
    await a.run(force)
    expect(await a.run('cat /etc/coracle.env')).not.toContain('FORCE')
    await own.run('coracle put app/greeting again')
    await addC()
    expect(await greetingAt(3)).toBe('again\n')
  })

  test('the documented restore procedure recovers the cluster from a snapshot', async () => {
    await onEach(stop)
    for (const [, member] of members) await copy('backup.db', member)
    await onEach(restore)
    expect(await greetingAt(2)).toBe('hello\n')
    expect(await own.run('coracle get any -w fields')).toMatch(/"Revision" : \d{14}/)
  })

  test('the documented recovery procedure rebuilds the cluster from a corrupted data directory', async () => {
    const [examine, salvage] = blocksOf('server/salvage')
    await onEach(stop)
    await a.run('rm /var/lib/coracle/data/state/index-*')
    await expect(a.run(examine)).rejects.toThrow('index-')
    await a.run(salvage?.replace('restore $old', 'restore --skip-hash-check $old'))
    await addC()
    expect(await greetingAt(3)).toBe('hello\n')
  })
})

test('the monitoring guide documents every alert', () => {
  expect(pageOf('server/monitoring').match(/Coracle[A-Z]\w+/g)).toEqual(rules.match(/Coracle\w+/g))
})

test.runIf(isInstalled('promtool'))('the alerting rules pass their promtool tests', async () => {
  await cp(ALERTS, join(directory, 'alerts.yml'))
  await writeFile(join(directory, 'prometheus.yml'), blocksOf('server/monitoring', 'yaml'))
  expect(await shell(blocksOf('server/monitoring')[0]!, directory)).toContain('17 rules found')
  expect(await shell('promtool test rules alerts.test.yml', import.meta.dirname)).toContain(
    'SUCCESS',
  )
})
