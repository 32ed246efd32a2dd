import { ReleasedNames } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { queue } from '../src/index.ts'
import { startBench } from './support/virtual.ts'

const released = new ReleasedNames(new URL('released/metrics.txt', import.meta.url))

test('preserves the name and type of every released metric', async () => {
  const db = (await startBench()).open({ jobs: queue<string>() })
  const present = (await db.metrics()).match(/(?<=^# TYPE ).*/gm) ?? []
  released.maybeRecord(present)
  expect(released.findLost(present)).toEqual([])
})
