import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { extendElectionTimeout, freeAddresses, REAL_TICKS } from '@coracle/tooling-test-support'
import { onTestFinished } from 'vitest'
import { type Embedded, type EmbeddedOptions, startEmbedded } from '../src/index.ts'

export const QUIET: { log(): void } = { log() {} }

export async function newDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-embedded-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  return directory
}

/** Starts a member that is closed when the test finishes. */
export async function start(options: EmbeddedOptions): Promise<Embedded> {
  const server = await startEmbedded({ ...QUIET, ...options })
  onTestFinished(server.close)
  if (options.tickMs === REAL_TICKS.tickMs) await extendElectionTimeout(server.member.node)
  return server
}

/** Starts a cluster with one voter and one learner. `options` applies to the learner. */
export async function startWithLearner(
  options: Partial<EmbeddedOptions> = {},
): Promise<{ readonly voter: Embedded; readonly learner: Embedded }> {
  const [first = '', second = ''] = await freeAddresses(2)
  const shared = { ...REAL_TICKS, founders: [first], voters: 1, insecure: true }
  const voter = await start({ ...shared, address: first, location: await newDirectory() })
  const location = await newDirectory()
  return { voter, learner: await start({ ...shared, address: second, location, ...options }) }
}

export async function listKeys({ client }: Pick<Embedded, 'client'>): Promise<string[]> {
  return (await client.range({ prefix: '' })).pairs.map(({ keyText }) => keyText)
}
