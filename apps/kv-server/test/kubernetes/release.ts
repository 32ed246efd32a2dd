/** Manages a Helm release, and generates write load while recording acknowledged writes. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { EtcdClient } from '@coracle/etcd-client'
import { builtProgram } from '@coracle/tooling-processes'
import { Authority } from '../support/authority.ts'
import { directClient, listTexts } from '../support/direct-client.ts'
import type { ControlPlane } from './control-plane.ts'
import { addressOf } from './pod.ts'
import { waitFor } from './wait.ts'

export const CHART: string = join(import.meta.dirname, '../../deploy/chart')
const HOSTS = [0, 1, 2, 3, 4].map((ordinal) => addressOf(`coracle-${ordinal}`))
const PASSWORD = 'a "secret": $HOME'

/** How the test's clients identify themselves. */
type Credentials = 'certificate' | 'password' | 'none'

export class Release implements AsyncDisposable {
  readonly acknowledged: Set<string> = new Set()
  readonly #api: ControlPlane
  readonly #authority = new Authority()
  readonly #root = this.#authority.issue({ commonName: 'root' })
  #clients: readonly EtcdClient[] = []
  #credentials: Credentials = 'none'
  /** The chart that upgrades use. Any other chart is a parent that has Coracle as a dependency. */
  #chart = CHART
  #attempts = 0

  constructor(api: ControlPlane) {
    this.#api = api
  }

  async createSecrets(): Promise<void> {
    // Include 127.0.0.1 in the member certificate, because peer connections originate from that
    // address. The certificate's common name is not an etcd user.
    const member = this.#authority.issue({ hosts: ['127.0.0.1', ...HOSTS] })
    for (const [name, { cert, key }] of Object.entries({ member, root: this.#root })) {
      const stringData = { 'tls.crt': cert, 'tls.key': key, 'ca.crt': this.#authority.ca }
      await this.#api.call('secrets', 'POST', { metadata: { name }, stringData })
    }
    // As saved on Windows. The members and the backup agent must read the same password.
    const stringData = { root: `\uFEFF${PASSWORD}\r\n` }
    await this.#api.call('secrets', 'POST', { metadata: { name: 'password' }, stringData })
  }

  /** Replaces the clients. Call it while there is no load. */
  async connect(credentials: Credentials): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()))
    const { cert, key } = this.#root
    const tls = credentials === 'certificate' ? { ca: this.#authority.ca, cert, key } : undefined
    const user = credentials === 'password' ? { name: 'root', password: PASSWORD } : undefined
    this.#credentials = credentials
    this.#clients = HOSTS.map((host) => directClient(`${host}:2379`, tls, user))
  }

  /** Installs a version of the chart. Upgrades use the current version. */
  async install(values: string, chart: string = CHART): Promise<void> {
    this.#chart = CHART
    await this.#api.run('helm', 'install', 'coracle', chart, this.#set(values))
  }

  /** Installs a parent chart. `values` are those of its dependency, as in later upgrades. */
  async installParent(values: string, chart: string): Promise<void> {
    this.#chart = chart
    await this.#api.run('helm', 'install', 'coracle', chart, this.#set(values))
  }

  async upgrade(values: string, ...flags: string[]): Promise<void> {
    const args = ['--reuse-values', this.#set(values), ...flags]
    await this.#api.run('helm', 'upgrade', 'coracle', this.#chart, ...args)
  }

  #set(values: string): string {
    const prefix = this.#chart === CHART ? '' : 'coracle.'
    return `--set=${values
      .split(',')
      .map((each) => prefix + each)
      .join(',')}`
  }

  async uninstall(): Promise<void> {
    await this.#api.run('helm', 'uninstall', 'coracle', '--ignore-not-found')
    await this.#api.run('kubectl', 'delete', 'pvc', '--all')
    await this.awaitNoPods()
    this.acknowledged.clear()
  }

  async awaitNoPods(): Promise<void> {
    await waitFor('all pods are deleted', async () => {
      assert.deepEqual((await this.#api.call<{ items: unknown[] }>('pods')).items, [])
    })
  }

  /** Runs a client command as root. */
  async coracle(...args: string[]): Promise<string> {
    const identity = {
      certificate: {
        ETCDCTL_CACERT: this.#authority.caFile,
        ETCDCTL_CERT: this.#root.certFile,
        ETCDCTL_KEY: this.#root.keyFile,
      },
      password: { ETCDCTL_USER: `root:${PASSWORD}` },
      none: {},
    }[this.#credentials]
    const env = {
      ...identity,
      ETCDCTL_ENDPOINTS: `${HOSTS[0]}:2379`,
      ETCDCTL_COMMAND_TIMEOUT: '60s',
    }
    const command = [builtProgram('main'), ...args]
    return (await promisify(execFile)(process.execPath, command, { env })).stdout
  }

  async enableAuthentication(by: Credentials = 'certificate'): Promise<void> {
    const user =
      by === 'password' ? ['root', `--new-user-password=${PASSWORD}`] : ['root', '--no-password']
    await this.coracle('user', 'add', ...user)
    await this.coracle('user', 'grant-role', 'root', 'root')
    await this.coracle('auth', 'enable')
  }

  /**
   * Waits for the rollout, then checks that all pods are voters in the same cluster and have every
   * acknowledged write.
   */
  async verify(replicas: number): Promise<void> {
    await this.#api.run('kubectl', 'rollout', 'status', 'statefulset/coracle')
    for (let ordinal = 0; ordinal < replicas; ordinal++) await this.verifyMember(ordinal, replicas)
  }

  async verifyMember(ordinal: number, voters: number): Promise<void> {
    const client = this.#clients[ordinal]!
    const expected = [...this.acknowledged]
    let found: ReadonlyMap<string, string> = new Map()
    await waitFor(`a member serves reads, and lists ${voters} voters`, async () => {
      found = await listTexts(client, 'load/')
      const { members } = await client.raw.call('etcdserverpb.Cluster/MemberList', {})
      return members.length === voters && members.every(({ isLearner }) => !isLearner)
    })
    const lost = expected.filter((key) => found.get(key) !== key)
    assert.deepEqual(lost, [], 'acknowledged writes were lost')
  }

  /**
   * Writes continuously to all pods, including unready pods. Dispose the returned object to stop.
   */
  startLoad(): AsyncDisposable {
    const stop = new AbortController()
    const writers = this.#clients.map(async (client) => {
      while (!stop.signal.aborted) {
        const key = `load/${this.#attempts++}`
        const response = await client.put(key, key, { timeoutMs: 5_000 }).catch(() => null)
        if (response !== null) this.acknowledged.add(key)
        await sleep(response === null ? 500 : 25)
      }
    })
    return {
      async [Symbol.asyncDispose]() {
        stop.abort()
        await Promise.all(writers)
      },
    }
  }

  async awaitWrites(): Promise<void> {
    const target = this.acknowledged.size + 50
    await waitFor('more writes are acknowledged', () => this.acknowledged.size >= target)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()))
    this.#authority[Symbol.dispose]()
  }
}
