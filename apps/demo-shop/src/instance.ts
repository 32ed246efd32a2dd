import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { until } from '@coracle/tooling-test-support'

const SERVICE = fileURLToPath(new URL('service.js', import.meta.url))

/** One instance of the service, over all its processes. */
export class Instance {
  readonly url: string
  readonly #env: NodeJS.ProcessEnv
  #process: ChildProcess | null = null

  constructor(url: string, env: NodeJS.ProcessEnv) {
    this.url = url
    this.#env = { ...process.env, ...env, PORT: new URL(url).port }
    process.on('exit', () => this.#process?.kill('SIGKILL'))
  }

  /** Resolves when it serves. */
  async start(version: number): Promise<void> {
    const env = { ...this.#env, VERSION: `${version}` }
    this.#process = spawn(process.execPath, [SERVICE], { env, stdio: 'inherit' })
    this.#process.on('exit', (code, signal) => {
      if (code !== 0 && signal === null) throw new Error(`${this.url} has failed`)
    })
    await until(`${this.url} serves`, () => this.call('/health').catch(() => null))
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    if (this.#process?.kill(signal) === true) await once(this.#process, 'exit')
  }

  async isLeader(): Promise<boolean> {
    const { id, leader } = await this.call<{ id: string; leader: string | null }>('/health')
    return id === leader
  }

  /** A GET, or with a body a PUT. */
  async call<Answer>(path: string, body?: object): Promise<Answer> {
    const put = {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    }
    const response = await fetch(this.url + path, body && put)
    if (!response.ok) throw new Error(`${path} answered ${await response.text()}`)
    return (await response.json()) as Answer
  }
}
