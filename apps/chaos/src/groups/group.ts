/** One group under test: its members, its moves, and the writes that it must keep. */
import { setTimeout } from 'node:timers/promises'
import { ClientError } from '@coracle/etcd-client'
import { type Report, Violation } from '../report.ts'
import type { StoreClient } from '../store/client.ts'
import { hashOf } from '../store/cluster.ts'
import type { StoreMember } from '../store/member.ts'
import { finishes, until } from '../until.ts'

const REQUEST_TIMEOUT_MS = 30_000
const RETRY_MS = 200

export class Group {
  readonly name: string
  readonly #processes: readonly StoreMember[]
  readonly #report: Report
  /** The only process without a replica. It is the target of the next move. */
  #spare: StoreMember
  /** The processes that have had a replica before, and get a later generation. */
  readonly #formerMembers = new Set<StoreMember>()
  /** Keys that are written only once, and never deleted. */
  readonly #acknowledged: string[] = []
  #writes = 0
  /** Describes the latest creation or move, and its latest error. */
  #pending = ''
  #lastStep: Promise<unknown> = Promise.resolve()

  constructor(name: string, processes: readonly StoreMember[], report: Report) {
    this.name = name
    this.#processes = processes
    this.#report = report
    this.#spare = pick(processes)
  }

  /** Includes the spare process, whose replica may be joining or leaving. */
  anyClient(): StoreClient {
    return pick(this.#processes).client.inGroup(this.name)
  }

  create(): Promise<void> {
    const ids = this.#members.map(({ peer }) => peer.id)
    return this.#exclusively(async () => {
      await this.#retry('creation', () =>
        pick(this.#members).client.call('createGroup', [this.name, ids], REQUEST_TIMEOUT_MS),
      )
      this.#report.count('groups created')
    })
  }

  move(): Promise<void> {
    return this.#exclusively(async () => {
      const [from, to] = [pick(this.#members), this.#spare]
      await this.#retry(`move from ${from.name} to ${to.name}`, () =>
        pick(this.#processes).client.call(
          'moveGroup',
          [this.name, from.peer.id, to.peer.id],
          REQUEST_TIMEOUT_MS,
        ),
      )
      this.#spare = from
      this.#formerMembers.add(from)
      this.#report.count(
        `replicas moved to a ${this.#formerMembers.has(to) ? 'former' : 'new'} member`,
      )
    })
  }

  /** Writes a new key, which `check` expects if the write was acknowledged. */
  async write(): Promise<void> {
    const key = `once/${this.#writes++}`
    try {
      await this.anyClient().put(key, '')
      this.#acknowledged.push(key)
    } catch (error) {
      if (!(error instanceof ClientError)) throw error
    }
  }

  /** Waits for the current move, and compares the members. Use only while no fault is active. */
  async check(): Promise<void> {
    const waiting = finishes(`a change of ${this.name}`, this.#lastStep).catch((error: unknown) => {
      this.#report.log(`${this.name} is waiting for its ${this.#pending}`)
      throw error
    })
    await Promise.all([waiting, this.#exclusively(() => this.#compareMembers())])
  }

  async delete(): Promise<void> {
    await until(`${this.name} is deleted`, () =>
      pick(this.#processes).client.call('deleteGroup', [this.name], REQUEST_TIMEOUT_MS),
    )
    for (const process of this.#processes) await this.#expectNoReplica(process)
    this.#report.count('groups deleted')
  }

  get #members(): readonly StoreMember[] {
    return this.#processes.filter((process) => process !== this.#spare)
  }

  async #compareMembers(): Promise<void> {
    const { name } = this
    const expected = [...this.#acknowledged]
    const clients = this.#members.map(({ client }) => client.inGroup(name))
    const { revision } = await until(`${name} serves`, () => pick(clients).put('compared', ''))
    const hashes = await until(`all members of ${name} return their hash`, () =>
      Promise.all(clients.map((client) => hashOf(client, revision))),
    )
    if (new Set(hashes).size > 1)
      throw new Violation('members are consistent', `${name} has the hashes ${hashes.join(', ')}`)
    const pairs = await until(`${name} lists its keys`, () =>
      pick(clients).call('list', [revision]),
    )
    const keys = new Set(pairs.map(({ keyText }) => keyText))
    const lost = expected.filter((key) => !keys.has(key))
    if (lost.length > 0)
      throw new Violation('acknowledged writes survive', `${name} has lost ${lost.join(', ')}`)
    await this.#expectNoReplica(this.#spare)
    this.#report.count('consistency checks of a group')
    this.#report.count('acknowledged writes found in a group', expected.length)
  }

  async #expectNoReplica({ name, client }: StoreMember): Promise<void> {
    await until(
      `${name} has deleted its replica of ${this.name}`,
      async () => !(await client.call('listGroups', [])).includes(this.name),
    )
  }

  /** Retries for as long as the faults last. `check` limits the time afterwards. */
  async #retry(what: string, request: () => Promise<void>): Promise<void> {
    for (this.#pending = what; ; await setTimeout(RETRY_MS))
      try {
        this.#report.signal.throwIfAborted()
        return await request()
      } catch (error) {
        if (!(error instanceof ClientError)) throw error
        this.#pending = `${what} (${error.message})`
      }
  }

  /** Keeps a move from changing the members during a comparison. */
  #exclusively(step: () => Promise<void>): Promise<void> {
    const running = this.#lastStep.then(step)
    this.#lastStep = running
    return running
  }
}

function pick<Item>(items: readonly Item[]): Item {
  return items[Math.floor(Math.random() * items.length)] as Item
}
