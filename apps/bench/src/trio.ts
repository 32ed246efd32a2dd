import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freeAddresses } from '@coracle/tooling-test-support'
import { interleave, roundCount } from './interleave.ts'
import { spawnMember } from './member-process.ts'
import type { Samples } from './statistics.ts'

/** Path to the compiled replica/member.ts. */
export const MEMBER: string = fileURLToPath(new URL('replica-member.js', import.meta.url))
/** JIT warm-up takes thousands of entries, which is many rounds on a slow machine. */
const WARM_UP = { minRounds: 3, maxRounds: 15, requests: 6_000 }
const ROUNDS = roundCount(3)

export interface Load {
  readonly inFlight: number
  /** Whether calls share an event-loop task or run in separate tasks. */
  readonly pace: 'together' | 'apart'
  /** Only for key-value stores. */
  readonly valueBytes?: number
  /** Default 1. */
  readonly seconds?: number
  /** Ends the load earlier, after this many calls. */
  readonly count?: number
}

/** A three-process cluster, controlled over stdin and stdout as described in replica/member.ts. */
export interface Trio extends AsyncDisposable {
  /** Measures the leader's throughput. */
  rate(load: Load): Promise<number>
}

export async function startTrio(program: string, args: readonly string[]): Promise<Trio> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-bench-'))
  const addresses = await freeAddresses(3)
  const env = { ...process.env, SECRET: randomBytes(32).toString('hex') }
  const members = addresses.map((address, at) => {
    const own = [join(directory, `${at}`), address, ...addresses.toSpliced(at, 1)]
    return spawnMember(program, [...args, ...own], env)
  })
  const nextLines = (): Promise<string[]> => Promise.all(members.map((member) => member.readLine()))
  const dispose = async (): Promise<void> => {
    await Promise.all(members.map((member) => member.kill()))
    await rm(directory, { recursive: true, maxRetries: 5 })
  }
  await nextLines().catch(async (error: unknown) => {
    await dispose()
    throw error
  })
  return {
    async rate({ inFlight, pace, valueBytes = 0, seconds = 1, count }) {
      const request = [inFlight, seconds, pace, valueBytes, count ?? []].flat().join(' ')
      for (const member of members) member.writeLine(request)
      const rate = Math.max(...(await nextLines()).map(Number))
      if (rate === 0) throw new Error(`${args.join(' ')} has lost its leader: is the machine busy?`)
      return rate
    },
    [Symbol.asyncDispose]: dispose,
  }
}

/** Returns each cluster's throughput in interleaved rounds, after a warm-up. */
export async function measureInTurns(
  trios: Readonly<Record<string, Trio>>,
  load: Load,
): Promise<Samples> {
  for (const trio of Object.values(trios)) await warmUp(trio, load)
  return await interleave(trios, ROUNDS, (trio) => trio.rate(load))
}

async function warmUp(trio: Trio, load: Load): Promise<void> {
  let requests = 0
  for (let round = 0; round < WARM_UP.maxRounds; round++) {
    if (round >= WARM_UP.minRounds && requests >= WARM_UP.requests) return
    requests += (await trio.rate(load)) * (load.seconds ?? 1)
  }
}
