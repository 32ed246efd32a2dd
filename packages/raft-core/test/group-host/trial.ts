import type { Steps } from '@coracle/tooling-vitest/fail-each-step'
import { pass, until } from '../shared-transport/network.ts'
import { withSteps } from '../support/steps.ts'
import { watchOutcome } from '../support/world.ts'
import { Hosts } from './hosts.ts'
import type { Options } from './scripted-peer.ts'

/** Hosts whose I/O calls are steps. A crash affects all of them. */
export class Trial implements AsyncDisposable {
  readonly hosts: Hosts
  readonly #ids: string
  readonly #steps: Steps

  static async startWithRoom(steps: Steps, ids: string, options?: Options): Promise<Trial> {
    const trial = new Trial(steps, ids)
    await trial.restart(options)
    await trial.hosts.at('a').create('room', Array.from(ids))
    await trial.hosts.write('a', 'room', 'first')
    return trial
  }

  constructor(steps: Steps, ids: string) {
    this.hosts = new Hosts(Array.from(ids))
    this.#ids = ids
    this.#steps = steps
  }

  /** Only the hosts `optionsFor` get the options. */
  async restart(options: Options = {}, optionsFor: string = this.#ids): Promise<void> {
    await this.hosts.stop(this.#ids)
    // Unlike a connection, the test network would deliver a message to the next run of its receiver.
    await pass(1)
    for (const id of this.#ids) {
      const disk = this.#steps.intercept(this.hosts.directory(id).open(), ['delete'])
      this.#steps.intercept(disk.catalog!, ['load', 'saveProcess', 'saveGroup', 'createGroup'])
      const group: typeof disk.group = (...args) => withSteps(this.#steps, disk.group(...args))
      await this.hosts.start(id, {
        ...(optionsFor.includes(id) && options),
        disk: { ...disk, group },
      })
    }
  }

  /** Stops the hosts soon after the fault, or once `call` and the work in the background are complete. */
  async run(call: () => Promise<unknown>, isComplete = (): boolean => true): Promise<boolean> {
    return await this.#steps.run(async () => {
      const calling = call()
      const { state } = watchOutcome(calling)
      await until(() => this.#steps.failure !== null || (state() !== 'waiting' && isComplete()))
      await this.hosts.stop(this.#ids)
      await calling
    })
  }

  readonly isReady = (): boolean =>
    Array.from(this.#ids).every((id) => {
      const { groups, starting, leaderless, degraded } = this.hosts.at(id).status()
      return groups === 1 && starting + leaderless.length + degraded === 0
    })

  async identity(): Promise<string | undefined> {
    return (await this.hosts.at('a').describe('room'))?.identity
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.hosts.stop(this.#ids)
  }
}
