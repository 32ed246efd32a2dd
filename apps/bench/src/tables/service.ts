/** A cluster of three embedded members in separate processes, using fsync and encrypted TCP. */
import { type ChildProcess, fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { EmbeddedOptions } from '@coracle/embedded'
import { freeAddresses } from '@coracle/tooling-test-support'
import type { Orders } from './member.ts'

export interface ServiceOptions {
  readonly rows?: number
  readonly rowBytes?: number
  /** Directory in which to keep data between runs. By default, the data is deleted. */
  readonly keepIn?: string | undefined
  readonly servesClients?: boolean
  readonly workerThread?: boolean
}

export interface Service extends AsyncDisposable {
  /** Lists the members, leader first. */
  listMembers(): Promise<readonly [Member, Member, Member]>
}

const PROGRAM = new URL('tables-member.js', import.meta.url)
const SECRET = randomBytes(32).toString('hex')

class Member implements AsyncDisposable {
  readonly #options: EmbeddedOptions
  #child: ChildProcess | null = null

  constructor(options: EmbeddedOptions) {
    this.#options = options
  }

  /** Resolves when the member has caught up. */
  async start(): Promise<void> {
    const env = { ...process.env, SECRET }
    this.#child = fork(PROGRAM, [JSON.stringify(this.#options)], { env })
    await nextMessage(this.#child)
  }

  async ask<Name extends keyof Orders>(
    name: Name,
    argument: Parameters<Orders[Name]>[0],
  ): Promise<Awaited<ReturnType<Orders[Name]>>> {
    if (this.#child === null) throw new Error('the member is not running')
    this.#child.send({ name, argument })
    return (await nextMessage(this.#child)) as Awaited<ReturnType<Orders[Name]>>
  }

  kill(): Promise<void> {
    return this.#end((child) => child.kill('SIGKILL'))
  }

  /** Shuts the member down gracefully. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#end((child) => child.disconnect())
  }

  async #end(stop: (child: ChildProcess) => void): Promise<void> {
    const child = this.#child
    this.#child = null
    if (!child?.connected) return
    stop(child)
    await once(child, 'exit')
  }
}

/**
 * Starts the cluster. The data is loaded into one member and copied to the other two as a snapshot,
 * so that only one member has to execute the writes.
 */
export async function startService(options: ServiceOptions = {}): Promise<Service> {
  const { rows = 0, rowBytes = 220, keepIn, servesClients, ...memberOptions } = options
  const parent = keepIn ?? (await mkdtemp(join(tmpdir(), 'coracle-bench-')))
  const directory = join(parent, `${rows}-rows-of-${rowBytes}`)
  const members: Member[] = []
  const dispose = async (): Promise<void> => {
    for (const member of members) await member[Symbol.asyncDispose]()
    if (keepIn === undefined) await rm(parent, { recursive: true })
  }
  try {
    // This file also marks the initial load as complete.
    const file = join(directory, 'founders.json')
    if (!existsSync(file)) {
      await using alone = new Member({ location: join(directory, '0') })
      await alone.start()
      await alone.ask('fill', { rows, rowBytes })
      await writeFile(file, JSON.stringify(await freeAddresses(3)))
    }
    const founders = JSON.parse(await readFile(file, 'utf8')) as string[]
    await fillPageCache(directory)
    const listenClients = servesClients ? ['127.0.0.1:0'] : []
    for (const [at, address] of founders.entries())
      members.push(
        new Member({
          location: join(directory, `${at}`),
          address,
          founders,
          listenClients,
          ...memberOptions,
        }),
      )
    await Promise.all(members.map((member) => member.start()))
    return { listMembers: () => sortByRole(members), [Symbol.asyncDispose]: dispose }
  } catch (error) {
    await dispose()
    throw error
  }
}

/** Warms the page cache so that reused data performs like freshly written data. */
async function fillPageCache(directory: string): Promise<void> {
  const paths = await readdir(directory, { recursive: true })
  for (const path of paths) if (path.includes('segments-')) await readFile(join(directory, path))
}

async function sortByRole(members: readonly Member[]): Promise<readonly [Member, Member, Member]> {
  for (const member of members) {
    const { isLeader, voters } = await member.ask('describe', null)
    if (isLeader && voters === members.length)
      return [member, ...(members.filter((other) => other !== member) as [Member, Member])]
  }
  throw new Error('no member leads three voters: is the machine busy?')
}

function nextMessage(child: ChildProcess): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error('the process of a member has ended'))
    child.once('exit', fail).once('message', (message) => {
      child.off('exit', fail)
      resolve(message)
    })
  })
}
