import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { createRandom } from '../src/environment/random.ts'
import { simulate } from '../src/index.ts'
import { drawPlan } from '../src/plan.ts'

async function violationOf(seed: number): Promise<string | null> {
  const { violation, trace } = await simulate({ seed })
  if (violation === null) return null
  return [...trace, `${violation.property}: ${violation.why}`, `pnpm sim --seed ${seed}`].join('\n')
}

describe('a simulation is deterministic', () => {
  test.each([1, 2])('seed %i twice: every event and every message is the same', async (seed) => {
    const first = await simulate({ seed })
    const second = await simulate({ seed })
    expect(second.fingerprint).toBe(first.fingerprint)
    expect(second).toEqual(first)
  })

  test('different seeds give different runs', async () => {
    const prints = await Promise.all([11, 12, 13].map((seed) => simulate({ seed })))
    expect(new Set(prints.map(({ fingerprint }) => fingerprint)).size).toBe(3)
  })

  test('a malformed option is no violation, but a TypeError', async () => {
    await expect(simulate(1 as never)).rejects.toThrow('options must be an object')
    await expect(simulate({ seed: 1, workload: {} as never })).rejects.toThrow(
      'workload.open must be',
    )
    await expect(simulate({ seed: 1, storage: {} as never })).rejects.toThrow(
      'storage must be a function',
    )
  })

  test('a seed must be a whole number', async () => {
    await expect(simulate({ seed: 1.5 })).rejects.toThrow(RangeError)
    await expect(simulate({ seed: -1 })).rejects.toThrow(RangeError)
  })
})

describe('no invariant is violated, and a healthy majority serves', () => {
  // A small sample: `pnpm sim --seeds 500` runs many.
  test.each([100, 101, 102, 103, 104, 105, 106, 107, 108, 109, 110, 111])(
    'seed %i',
    async (seed) => {
      expect(await violationOf(seed)).toBeNull()
    },
  )

  test('after a permanent quorum loss, one survivor is recovered as a new cluster', async () => {
    const { violation, plan, coverage } = await simulate({ seed: 1 })
    expect(plan.losesQuorum).toBe(true)
    expect(coverage['fault: cluster recovered']).toBe(1)
    expect(violation).toBeNull()
  })

  test.each([2 ** 31, 2 ** 32, 2 ** 53 - 2 ** 24])('the log crosses index %i', async (limit) => {
    for (let seed = 1; ; seed++) {
      const { origin } = drawPlan(createRandom(`coracle ${seed}`).derive('plan'))
      if (origin === undefined || Math.abs(limit - origin.index) > 100) continue
      const { violation, tally, trace } = await simulate({ seed, traceLines: 1_000_000 })
      expect(violation).toBeNull()
      if (origin.index + tally.acknowledged <= limit) continue
      expect(trace.join(' ')).toContain(String(Math.floor(limit / 1000)))
      break
    }
  })

  test('nodes of different versions work together', async () => {
    const { violation, coverage } = await simulate({ seed: 3 })
    expect(coverage['fault: node of a later version']).toBeGreaterThan(0)
    expect(coverage['fault: message of an unknown type']).toBeGreaterThan(0)
    expect(violation).toBeNull()
  })
})

describe('the trace shows the injected faults', () => {
  /** The trace has a line with this text at least as often as the fault was injected. */
  const LINES = [
    ['fault: crash', ' crashes (power loss)'],
    ['fault: event loop stalled', ' stalls for '],
    ['fault: leader stranded', ' is isolated'],
    ['fault: options changed', ' is reconfigured: {'],
    ['fault: write stalled', ': write stalled'],
    ['fault: bit rot', ': bit rot'],
  ] as const

  test.each(LINES)('%s', async (fault, text) => {
    for (let seed = 1; ; seed++) {
      const { coverage, trace } = await simulate({ seed, traceLines: 1_000_000 })
      const times = coverage[fault] ?? 0
      if (times === 0) continue
      expect(trace.filter((line) => line.includes(text)).length).toBeGreaterThanOrEqual(times)
      break
    }
  })
})

describe('regressions', () => {
  const path = new URL('regressions.txt', import.meta.url)
  const lines = readFileSync(path, 'utf8').split('\n')
  for (const line of lines.filter((text) => /^\d/.test(text))) {
    const [seed, ...description] = line.split(' ')
    test(`${seed} ${description.join(' ')}`, async () => {
      expect(await violationOf(Number(seed))).toBeNull()
    })
  }
})
