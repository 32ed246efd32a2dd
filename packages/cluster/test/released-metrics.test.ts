import { ReleasedNames } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { toMetrics } from '../src/index.ts'
import { start, virtualNetwork } from './support.ts'

const released = new ReleasedNames(new URL('released/metrics.txt', import.meta.url))

test('every released metric keeps its name and type', async () => {
  const member = await start({ network: virtualNetwork(), address: 'a', founders: ['a'] })
  const present = toMetrics(member.health()).map(({ name, type }) => `${name} ${type}`)
  released.maybeRecord(present)
  expect(released.findLost(present)).toEqual([])
})
