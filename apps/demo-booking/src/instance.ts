import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { Summary } from './service.ts'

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

  async start(version: number): Promise<void> {
    const env = { ...this.#env, VERSION: `${version}` }
    this.#process = spawn(process.execPath, [SERVICE], { env, stdio: 'inherit' })
    this.#process.on('exit', (code, signal) => {
      if (code !== 0 && signal === null) throw new Error(`${this.url} has failed`)
    })
    await this.summary()
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    if (this.#process?.kill(signal) === true) await once(this.#process, 'exit')
  }

  /** Waits until the instance serves, and its summary meets the condition. */
  async summary(isAwaited: (summary: Summary) => boolean = () => true): Promise<Summary> {
    for (;;) {
      const response = await fetch(`${this.url}/summary`).catch(() => null)
      const summary = (await response?.json()) as Summary
      if (response?.ok === true && isAwaited(summary)) return summary
      await sleep(100)
    }
  }
}
