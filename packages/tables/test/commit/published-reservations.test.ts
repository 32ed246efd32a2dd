import { expect, test } from 'vitest'
import {
  PublishedReservation,
  PublishedReservations,
} from '../../src/commit/published-reservations.ts'

test('a transaction does not wait for its own reservation if the put was applied twice', async () => {
  const reservations: object[] = []
  const etcd = {
    lease: async () => ({ id: 1n, async [Symbol.asyncDispose]() {} }),
    async put(key: string, value: string) {
      reservations.push({ key, value, hasLease: true, createRevision: 33 })
      return { revision: 34 }
    },
  }
  const { signal: closed } = new AbortController()
  const store = { etcd, closed, layout: { reservations: 'r/' }, tasks: new Set() }
  const own = new PublishedReservation(
    store as never,
    { reads: new Map([['hot', 0]]), scans: [] } as never,
  )
  await own.isVisible
  own.end()
  const snapshot = { reservations } as never
  expect(new PublishedReservations().cover(snapshot, ['hot'], Infinity)).toBe(true)
  expect(new PublishedReservations().cover(snapshot, ['hot'], own.revisionIn(snapshot))).toBe(false)
})
