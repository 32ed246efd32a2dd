/** Simulates the hosts in the guides with local directories and ports. */
import { existsSync, readFileSync } from 'node:fs'
import { parseEnv } from 'node:util'
import { type MemberProcess, startMember } from '../../src/tools/processes/index.ts'
import { builtProgram } from '../support/members.ts'
import { CORACLE, shell } from './guide.ts'

const UNIT = readFileSync(new URL('../../deploy/coracle.service', import.meta.url), 'utf8')

export class Machine {
  readonly root: string
  readonly #ports: readonly number[]
  /** Earlier `export` lines, replayed to simulate a persistent shell session. */
  readonly #exports: string[] = []
  #service: MemberProcess | undefined

  /**
   * @param ports Local replacements for ports 2379 to 2381 on `10.0.0.1`, `10.0.0.2` and
   * `10.0.0.3`, in that order.
   */
  constructor(root: string, ports: readonly number[]) {
    this.root = root
    this.#ports = ports
  }

  /** Replaces the guide's addresses and paths with local equivalents. */
  here(text: string): string {
    return text
      .replaceAll(/10\.0\.0\.(\d):(\d+)/g, (_, host: string, port: string) => {
        return `127.0.0.1:${this.#ports[(Number(host) - 1) * 3 + Number(port) - 2379]}`
      })
      .replaceAll(/10\.0\.0\.\d/g, '127.0.0.1')
      .replaceAll(/\/(etc|run|var\/lib)\//g, `${this.root}$&`)
  }

  /** Runs a code block, emulating systemd and skipping commands that require root. */
  async run(block: string | undefined): Promise<string> {
    if (block === undefined) throw new Error('the guide has fewer blocks than its test')
    const script = this.here(block).replaceAll(/^(useradd|chown) .*/gm, '')
    this.#exports.push(...(script.match(/^export (?:\\\n|.)*/gm) ?? []))
    let output = ''
    for (const part of script.split(/^(systemctl .*)\n/m)) {
      if (part.startsWith('systemctl')) await this.#systemctl(part)
      else output += await shell([CORACLE, ...this.#exports, part].join('\n'), this.root)
    }
    return output
  }

  async ready(): Promise<void> {
    await this.#service?.ready
  }

  async kill(): Promise<void> {
    this.#service?.kill('SIGKILL')
    await this.#service?.exited
  }

  async #systemctl(command: string): Promise<void> {
    if (/ (stop|restart) /.test(command)) await this.#service?.[Symbol.asyncDispose]()
    if (command.includes(' stop ')) return
    const files = this.here(UNIT)
      .match(/(?<=^EnvironmentFile=-).*/gm)!
      .filter(existsSync)
    const env = { ...parseEnv(files.map((file) => readFileSync(file, 'utf8')).join('\n')) }
    this.#service = startMember({ program: builtProgram('main'), flags: [], env })
    if (!command.includes('--no-block')) await this.ready()
  }
}
