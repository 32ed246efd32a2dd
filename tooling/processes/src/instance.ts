/** Manages one instance of a demo HTTP service across restarts. */
import { fileURLToPath } from 'node:url'
import { until } from '@coracle/tooling-test-support'
import { Child, describeExit, type Exit } from './child.ts'

export interface InstanceOptions {
  /** The service entry point. It reads the `PORT` and `VERSION` environment variables. */
  readonly program: URL
  /** The URL path of the readiness endpoint, which must return JSON. */
  readonly healthPath: string
  readonly env: NodeJS.ProcessEnv
}

/**
 * Runs a demo service as a child process and forwards its stderr. If the child exits with a
 * non-zero code, the parent process crashes too.
 */
export class Instance {
  readonly url: string
  readonly #options: InstanceOptions
  #process: Child | null = null

  constructor(url: string, options: InstanceOptions) {
    this.url = url
    this.#options = options
  }

  /** Starts the instance and waits until it is ready. */
  async start(version: number): Promise<void> {
    const { program, healthPath, env } = this.#options
    const child = new Child([process.execPath, fileURLToPath(program)], {
      env: { ...process.env, ...env, PORT: new URL(this.url).port, VERSION: `${version}` },
      onLine: ({ text }) => console.error(text),
    })
    this.#process = child
    // oxlint-disable-next-line typescript/no-floating-promises -- A rejection should crash the demo.
    child.exited.then((exit) => this.#expectSuccess(exit))
    await until(`${this.url} serves`, () => this.call(healthPath).catch(() => null))
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    this.#process?.kill(signal)
    await this.#process?.exited
  }

  /** Sends a GET, or a PUT if there is a body. Rejects on a non-2xx status. */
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

  #expectSuccess(exit: Exit): void {
    if (exit.code !== 0 && exit.signal === null)
      throw new Error(`${this.url} has failed: ${describeExit(exit)}`)
  }
}
