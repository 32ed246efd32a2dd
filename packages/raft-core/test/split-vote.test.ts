import { expect, test } from 'vitest'
import { foundedCluster } from './support/cluster.ts'

test('a split vote does not repeat even if both candidates draw the same random timeout', () => {
  const cluster = foundedCluster(['a', 'b', 'c'], { random: () => 0.5 })
  cluster.crash('c')
  cluster.tick(30)
  const { role, term } = cluster.at('a').raft
  expect([role, term]).toEqual(['leader', 3])
})

test('a three-way split vote is resolved in the next term', () => {
  const cluster = foundedCluster(['a', 'b', 'c'], { random: () => 0.5 })
  cluster.tick(30)
  const { role, term } = cluster.at('a').raft
  expect([role, term]).toEqual(['leader', 3])
})
