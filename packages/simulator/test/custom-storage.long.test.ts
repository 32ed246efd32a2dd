import { INITIAL_HARD_STATE, type Storage } from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { describe, expect, test } from 'vitest'
import { simulate, type StorageWorld, type TestedDisk } from '../src/index.ts'

/** The first violation and its seed; null if there is none. */
async function firstViolation(
  storage: (world: StorageWorld) => TestedDisk,
): Promise<{ seed: number; property: string; why: string } | null> {
  for (let seed = 1; seed <= 20; seed++) {
    const { violation } = await simulate({ seed, storage, traceLines: 0 })
    if (violation !== null) return { seed, ...violation }
  }
  return null
}

/** Creates an in-memory disk with overridden storage methods. */
function altered(
  { sync }: StorageWorld,
  alter: (storage: Storage, life: number) => Partial<Storage>,
): TestedDisk {
  const disk = memoryDisk({ sync })
  let lives = 0
  return {
    open() {
      const storage = disk.open()
      lives += 1
      const changes = alter(storage, lives)
      return new Proxy(storage, {
        get: (target, name) => {
          const value: unknown = Reflect.get(changes, name) ?? Reflect.get(target, name)
          return typeof value === 'function' ? value.bind(target) : value
        },
      })
    },
    crash: () => disk.crash(),
  }
}

describe('a custom storage', () => {
  test('fails the simulation if it loses a vote in a crash', async () => {
    const found = await firstViolation((world) =>
      altered(world, (storage) => ({
        async load() {
          const stored = await storage.load()
          return { ...stored, hardState: { ...stored.hardState, votedFor: null } }
        },
      })),
    )
    expect(found).toMatchObject({
      property: 'storage contract',
      why: expect.stringMatching(/a vote for [a-z] .*and loads .*no vote/),
    })
  })

  test('fails the simulation if it acknowledges a write before the write is durable', async () => {
    const found = await firstViolation((world) =>
      altered(world, (storage) => ({
        async append(batch) {
          storage.append(batch)?.catch(() => {})
        },
      })),
    )
    expect(found?.property).toBe('storage contract')
  })

  test('fails the simulation if it returns corrupted entries', async () => {
    const found = await firstViolation((world) =>
      altered(world, (storage) => ({
        async entries(from, to, options) {
          const entries = await storage.entries(from, to, options)
          return entries.map((entry) => ({ ...entry, data: entry.data.slice(1) }))
        },
      })),
    )
    expect(found?.property).toBe('storage contract')
  })

  test('fails the simulation if it occasionally loses all data', async () => {
    const found = await firstViolation((world) =>
      altered(world, (storage, life) => ({
        async load() {
          const stored = await storage.load()
          const isLost = life % 5 === 0
          const empty = { hardState: INITIAL_HARD_STATE, snapshot: null, lastIndex: 0 }
          const nothing = { compacted: { term: 0, index: 0 }, termRuns: [], memberships: [] }
          return isLost ? { ...stored, ...empty, ...nothing } : stored
        },
      })),
    )
    expect(found?.property).toBe('storage contract')
  })
})
