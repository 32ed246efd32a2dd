import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { createRandom } from '../src/environment/random.ts'
import { type Report, simulate } from '../src/index.ts'
import { drawPlan } from '../src/plan.ts'

const WHOLE_TRACE = 1_000_000
const reports = new Map<number, Report>()

/** Caches reports, because several tests use the same seeds. */
async function reportOf(seed: number): Promise<Report> {
  if (!reports.has(seed)) reports.set(seed, await simulate({ seed, traceLines: WHOLE_TRACE }))
  return reports.get(seed)!
}

async function violationOf(seed: number): Promise<string | null> {
  const { violation, trace } = await simulate({ seed })
  if (violation === null) return null
  return [...trace, `${violation.property}: ${violation.why}`, `pnpm sim --seed ${seed}`].join('\n')
}

describe('a simulation is deterministic', () => {
  test.each([1, 2])('seed %i produces identical events and messages on replay', async (seed) => {
    expect(await simulate({ seed, traceLines: WHOLE_TRACE })).toEqual(await reportOf(seed))
  })

  test('different seeds give different runs', async () => {
    const runs = await Promise.all([1, 2, 3].map(reportOf))
    expect(new Set(runs.map(({ fingerprint }) => fingerprint)).size).toBe(3)
  })
})

describe('all invariants hold and a healthy majority stays available', () => {
  // This is a small sample. Use `pnpm sim --seeds 500` for more coverage.
  test.each([100, 101, 102, 103, 104, 105, 106, 107, 108, 109, 110, 111])(
    'passes with seed %i',
    async (seed) => {
      expect(await violationOf(seed)).toBeNull()
    },
  )

  test.each([2 ** 31, 2 ** 32, 2 ** 53 - 2 ** 24])(
    'invariants hold when the log grows past index %i',
    async (limit) => {
      for (let seed = 1; ; seed++) {
        const { origin } = drawPlan(createRandom(`coracle ${seed}`).derive('plan'))
        if (origin === undefined || Math.abs(limit - origin.index) > 100) continue
        const { violation, tally, trace } = await reportOf(seed)
        expect(violation).toBeNull()
        if (origin.index + tally.acknowledged <= limit) continue
        expect(trace.join(' ')).toContain(String(Math.floor(limit / 1000)))
        break
      }
    },
  )

  test('nodes of different versions work together', async () => {
    const { violation, coverage } = await reportOf(3)
    expect(coverage['fault: node of a later version']).toBeGreaterThan(0)
    expect(coverage['fault: message of an unknown type']).toBeGreaterThan(0)
    expect(violation).toBeNull()
  })
})

describe('the trace shows the injected faults', () => {
  /** Maps each fault to the text that must appear in the trace whenever the fault is injected. */
  const LINES = [
    ['fault: crash', ' crashes (power loss)'],
    ['fault: event loop stalled', ' stalls for '],
    ['fault: leader stranded', ' is isolated'],
    ['fault: options changed', ' is reconfigured: {'],
    ['fault: write stalled', ': write stalled'],
    ['fault: bit rot', ': bit rot'],
  ] as const

  test.each(LINES)('logs every occurrence of "%s"', async (fault, text) => {
    for (let seed = 1; ; seed++) {
      const { coverage, trace } = await reportOf(seed)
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
