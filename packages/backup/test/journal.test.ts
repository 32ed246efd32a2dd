import { getEventListeners } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import type { Event } from '@coracle/etcd-protocol/wire'
import { expect, test, vi } from 'vitest'
import { formatName, parseName } from '../src/archive/names.ts'
import { systemClock as clock } from '../src/base/clock.ts'
import { Journal } from '../src/run/journal.ts'
import { findExpired } from '../src/run/retention.ts'
import { NEVER } from './support.ts'

const timeline = '20300101T000000000Z-00000000'

test('the journal applies backpressure when its buffer is full', async () => {
  const last = { timeline, name: 'last', revision: 1, time: 0 }
  const context = { now: () => 0, clock, archive: { write: async () => last } }
  const journal = new Journal(
    context as never,
    { last, header: { witnesses: [] }, savedUntil: 0 } as never,
    () => {},
  )
  const events = [
    { kv: { key: Buffer.from('k'), value: Buffer.alloc(1 << 20) } } as unknown as Event,
  ]
  const { signal } = new AbortController()
  const taking = (async () => {
    for (let number = 2; number <= 12; number++)
      await journal.apply({ revisions: [{ number, events, bytes: 0 }] }, signal)
  })()
  await setImmediate()
  expect([journal.revision, getEventListeners(signal, 'abort').length]).toEqual([9, 1])
  await journal.save(NEVER)
  await taking
  expect(journal.revision).toBe(12)
})

test('a slow lease poll does not reduce the coverage, but a clock reset does', () => {
  let now = 10
  const start = { last: { revision: 1 }, header: {}, savedUntil: 0 }
  const journal = new Journal({ now: () => now, clock } as never, start as never, () => {})
  journal.markReceived(9)
  journal.markReceived(5)
  expect(journal.savedUntil).toBe(9)
  now = 3
  journal.markReceived(2)
  expect(journal.savedUntil).toBe(2)
})

test('retention keeps the files needed to restore the latest state', async () => {
  const files = [
    { kind: 'full', after: 2, revision: 2 },
    { kind: 'changes', after: 2, revision: 4 },
    { kind: 'full', after: 5, revision: 5 },
    { kind: 'changes', after: 4, revision: 6 },
  ] as const
  const names = files.map((file) => formatName({ ...file, timeline, time: file.revision }))
  const archive: Parameters<typeof findExpired>[0] = {
    verify: async () => ({}) as never,
    async *listFiles(_, { kind }) {
      yield* names
        .map((name) => ({ ...parseName(name)!, name, bytes: 1 }))
        .filter((file) => file.kind === (kind ?? file.kind))
    },
  }
  const expire = async (cutoff: number) => {
    const expired: string[] = []
    for await (const batch of findExpired(archive, timeline, { cutoff, now: cutoff }, NEVER))
      expired.push(...batch.map(({ name }) => name))
    return expired
  }
  expect(await expire(4)).toEqual([])
  expect(await expire(1e15)).toEqual(names.slice(0, 2))
})

test('an aborted save leaves the buffered changes subject to the end time of the next save', async () => {
  const last = { timeline, name: 'last', revision: 1, time: 0 }
  const write = vi.fn(async (_metadata: unknown, _content: unknown, signal: AbortSignal) => {
    signal.throwIfAborted()
    return last
  })
  const context = { now: () => 2, clock, archive: { write } }
  const journal = new Journal(context as never, { last, header: {} } as never, () => {})
  journal.recordLeases()
  await expect(journal.save(AbortSignal.abort())).rejects.toThrow('aborted')
  await journal.save(NEVER, 1)
  expect(write).not.toHaveBeenCalled()
})
