import { expect, test } from 'vitest'
import { Cluster } from './support/cluster.ts'

test('candidates with identical random timeouts split the vote only once', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { random: () => 0.5 })
  cluster.crash('c')
  cluster.tick(30)
  const { role, term } = cluster.at('a').raft
  expect([role, term]).toEqual(['leader', 3])
})

test('two candidates retry in the same order after both lose an election', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { random: () => 0.5 })
  cluster.tick(30)
  const { role, term } = cluster.at('a').raft
  expect([role, term]).toEqual(['leader', 3])
})
