/** Setup that the disaster recovery tests share. */
import { until, virtualWorld } from '@coracle/test-clock'
import type { Network } from '../../src/index.ts'
import { type Machine, startAll, startFleet } from '../machines.ts'
import { COMMAND } from '../support.ts'

export const count = async ({ member }: Machine): Promise<unknown> =>
  (await member.node.propose(COMMAND)).result
export const crashAll = (machines: readonly Machine[]): Promise<unknown> =>
  Promise.all(machines.map(({ member }) => member.node[Symbol.asyncDispose]()))
export const warns = (machine: Machine, words: RegExp): Promise<unknown> =>
  until(`${machine.address} warns`, () => words.test(machine.warnings))

export const sleep = (ms: number): Promise<void> => virtualWorld().clock.sleep(ms)
export const countBootstraps = ({ events }: Machine): number =>
  events.filter(({ type }) => type === 'founded').length

/** Sends a request to `to` on behalf of an unreachable process that has data. */
export function announcer(
  network: Network,
  address: string,
  to: string,
): (process?: string) => Promise<string> {
  const id = `absent-${address}`
  const reply = () => Promise.reject(new Error('unreachable'))
  const port = network.attach({ id, address: id, timeoutMs: 5_000, reply })
  return (process = id): Promise<string> => {
    const from = { id, address, process, phase: 'checking', isPreferred: false }
    const type = process === id ? 'probe' : 'announce'
    const request = { type, cluster: 'coracle', from, peer: { id, address } }
    return port.request(to, JSON.stringify(request))
  }
}

export const addressesOf = (length: number): string[] => Array.from({ length }, (_, at) => `x${at}`)

/** Starts a five-member cluster and commits 20 commands. */
export async function startFive(): Promise<
  Record<'a' | 'b' | 'c' | 'd' | 'e' | 'f', Machine> & { network: Network }
> {
  const { machines, network } = await startFleet()
  const [a, b, c, d, e, f] = machines
  await startAll([d, e])
  for (let calls = 0; calls < 20; calls += 1) await count(a)
  await sleep(1_000)
  return { a, b, c, d, e, f, network }
}

export function wipeAll(machines: readonly Machine[]): void {
  for (const machine of machines) machine.wipe()
}
