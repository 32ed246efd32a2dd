/** Tests that unrelated writes add little overhead to live queries. */
import { seededRandom } from '@coracle/raft-core/internal'
import { until } from '@coracle/test-clock'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Attempt } from '../../src/commit/attempt.ts'
import { RangeIndex } from '../../src/commit/range-index.ts'
import * as keys from '../../src/format/keys.ts'
import { table } from '../../src/index.ts'
import { range } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

test('RangeIndex matches a linear search after random inserts and removals', () => {
  const below = seededRandom(1)
  const pick = (): string => `${100 + below(60)}`
  const index = new RangeIndex<object>()
  const members: { key: string; ranges: keys.Range[]; remove: () => void }[] = []
  for (const _ of range(400)) {
    const ranges = range(2).map(() => ({ from: pick(), to: pick() }))
    const member = { key: pick(), ranges, remove() {} }
    member.remove = index.add(member, [member.key], ranges)
    members.push(member)
    if (below(5) > 0 && members.length > 9) members.splice(below(members.length), 1)[0]!.remove()
    const key = pick()
    const found = index.find(key)
    const expected = members.filter(
      (each) => each.key === key || each.ranges.some(({ from, to }) => from <= key && key < to),
    )
    expect([found.size, expected.every((each) => found.has(each))]).toEqual([expected.length, true])
  }
})

test('idle live queries use little memory and CPU', async () => {
  const { open, clock } = await startBench()
  const db = open({ rows: table<number>() })
  const waiting = vi.spyOn(Attempt.prototype, 'releaseSnapshot')
  const asked = vi.spyOn(Attempt.prototype, 'dependsOn')
  onTestFinished(() => (waiting.mockRestore(), asked.mockRestore()))
  let results = 0
  const following = range(200).map(async (at) => {
    for await (const _ of db.watch(({ rows }) => rows.list({ prefix: `${at}.` }))) results++
  })
  await until(() => results === 200)
  await clock.sleep(500)
  const kept = waiting.mock.contexts as Attempt[]
  expect(new Set(kept).size).toBe(200)
  expect(kept.filter(({ snapshot }) => snapshot.hasBegun)).toEqual([])
  using compared = vi.spyOn(keys, 'compareKeys')
  await db.transaction(({ rows }) => rows.put('150x', 1))
  await clock.sleep(100)
  expect(compared.mock.calls.length + asked.mock.calls.length).toBeLessThan(60)
  await db.transaction(({ rows }) => rows.put('150.1', 1))
  await clock.sleep(100)
  expect(results).toBe(201)
  await Promise.all([db.close(), ...following])
})
