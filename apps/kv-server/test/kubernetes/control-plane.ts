/** A real kube-apiserver and controller manager on loopback, with Coracle as their store. */
import { execFile } from 'node:child_process'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { Child, coracle, startCluster } from '@coracle/tooling-processes'
import { freePorts } from '@coracle/tooling-test-support'
import { Authority } from '../support/authority.ts'
import { waitFor } from './wait.ts'

const CONTROLLERS =
  'statefulset,deployment,replicaset,serviceaccount,garbagecollector,pvc-protection'

export class ControlPlane implements AsyncDisposable {
  readonly #authority = new Authority()
  readonly #admin = this.#authority.issue({ commonName: 'admin' })
  readonly #agent = new Agent({ keepAlive: true, ca: this.#authority.ca, ...this.#admin })
  readonly #kubeconfig = join(this.#authority.directory, 'kubeconfig')
  readonly #processes: AsyncDisposable[] = []
  #url = ''

  async start(): Promise<void> {
    const store = await startCluster(coracle(), { size: 1 })
    const [port] = await freePorts(1)
    const { certFile, keyFile } = this.#authority.issue()
    this.#url = `https://127.0.0.1:${port}`
    this.#writeKubeconfig()
    const server = new Child([
      'kube-apiserver',
      `--etcd-servers=${store.members[0]!.url}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      `--tls-cert-file=${certFile}`,
      `--tls-private-key-file=${keyFile}`,
      `--client-ca-file=${this.#authority.caFile}`,
      '--anonymous-auth=false',
      `--service-account-issuer=${this.#url}`,
      `--service-account-key-file=${certFile}`,
      `--service-account-signing-key-file=${keyFile}`,
      '--service-cluster-ip-range=10.0.0.0/24',
    ])
    this.#processes.push(store, server)
    await waitFor('the API server responds', () =>
      this.call('pods').catch((cause: unknown) => {
        throw new Error(server.output, { cause })
      }),
    )
    this.#processes.push(
      new Child([
        'kube-controller-manager',
        `--kubeconfig=${this.#kubeconfig}`,
        `--controllers=${CONTROLLERS}`,
        '--leader-elect=false',
        '--secure-port=0',
      ]),
    )
    await waitFor('the controllers run', () => this.call('serviceaccounts/default'))
  }

  /**
   * Runs helm or kubectl against the test cluster. The current user's kubeconfig, cache and
   * `HELM_*` variables are not used.
   */
  async run(program: 'helm' | 'kubectl', ...args: string[]): Promise<string> {
    const env = { PATH: process.env['PATH'], HOME: this.#authority.directory }
    const all = [`--kubeconfig=${this.#kubeconfig}`, ...args]
    return (await promisify(execFile)(program, all, { env, timeout: 300_000 })).stdout
  }

  /** Sends a request to the core API in the namespace `default`. */
  async call<Result>(path: string, method = 'GET', body?: object): Promise<Result> {
    const data = body === undefined ? '' : JSON.stringify(body)
    const headers = {
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      'content-length': Buffer.byteLength(data),
    }
    const url = `${this.#url}/api/v1/namespaces/default/${path}`
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url, { agent: this.#agent, method, headers }, resolve).on('error', reject).end(data)
    })
    const result = await text(response)
    if (response.statusCode! >= 300) throw new Error(`${method} ${path}: ${result}`)
    return JSON.parse(result) as Result
  }

  #writeKubeconfig(): void {
    const name = 'test'
    const cluster = { server: this.#url, 'certificate-authority': this.#authority.caFile }
    const user = { 'client-certificate': this.#admin.certFile, 'client-key': this.#admin.keyFile }
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name, cluster }],
      users: [{ name, user }],
      contexts: [{ name, context: { cluster: name, user: name, namespace: 'default' } }],
      'current-context': name,
    }
    this.#authority.write('kubeconfig', JSON.stringify(config))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#agent.destroy()
    for (const each of this.#processes.toReversed()) await each[Symbol.asyncDispose]()
    this.#authority[Symbol.dispose]()
  }
}
