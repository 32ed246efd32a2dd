import { expect, test } from 'vitest'
import { seriesOf } from '../support/metrics.ts'
import { Hosts } from './hosts.ts'

test("a host's totals keep the counts of deleted groups, and have no series per group", async () => {
  const hosts = await Hosts.startWithRoom('ab', ['a', 'b'], 1_000)
  const host = hosts.at('a')
  const names = Object.keys(seriesOf(host))
  await host.create('other', ['a'])
  await hosts.write('a', 'other', 'x')
  expect(Object.keys(seriesOf(host))).toEqual(names)
  await host.delete('room')
  expect(seriesOf(host)).toMatchObject({
    coracle_host_groups: 1,
    'coracle_host_peer_up{peer="b"}': 1,
    proposals_committed_total: 2,
    proposals_pending: 0,
    apply_batch_duration_seconds_count: 2,
  })
})
