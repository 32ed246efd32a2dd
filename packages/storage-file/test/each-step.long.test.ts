/** Fails each system call of a procedure, and then opens the storage again. */
import type * as Fs from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { bootstrapMembership, ORIGIN, type Storage } from '@coracle/raft-core'
import { failEachStep, FAULTS, type Steps } from '@coracle/tooling-vitest/fail-each-step'
import { describe, expect, test, vi } from 'vitest'
import { ALL, batchOf, entryOf, filesIn, smallStorage, testDirectory } from './support.ts'

const { current, withSteps } = vi.hoisted(() => {
  type Calls = Record<string, (...args: unknown[]) => unknown>
  const trial = { steps: null as Steps | null }
  function intercept<Target extends object>(target: Target, names: readonly string[]): Target {
    for (const name of names) {
      const call = (target as Calls)[name]!.bind(target)
      ;(target as Calls)[name] = async (...args) => {
        trial.steps?.before(`${name} ${typeof args[0] === 'string' ? args[0] : ''}`)
        const result = await call(...args)
        return name === 'open' ? intercept(result as object, ['read', 'write']) : result
      }
    }
    return target
  }
  return { current: trial, withSteps: intercept }
})

vi.mock('node:fs/promises', async (original) =>
  withSteps({ ...(await original<object>()) }, [
    'mkdir',
    'open',
    'readdir',
    'readFile',
    'rename',
    'rm',
    'stat',
    'writeFile',
  ]),
)
vi.mock('node:fs', async (original) => {
  const fs = await original<typeof Fs>()
  return {
    ...fs,
    writeSync(...args: Parameters<typeof fs.writeSync>) {
      current.steps?.before('writeSync')
      return fs.writeSync(...args)
    },
    fdatasyncSync: () => current.steps?.before('fdatasync'),
    fsync(_: number, done: () => void) {
      current.steps?.before('fsync')
      done()
    },
  }
})

const directory = testDirectory()
/** A segment holds one such entry. */
const DATA_BYTES = 2_500

/** The constant clock keeps all appends on the event loop. */
const open = (fsync = true) =>
  smallStorage(directory.data, { fsync, calls: { now: () => 0 }, onError() {} })

function writeSnapshot(storage: Storage, bytes: number, isDisposable: boolean): Promise<void> {
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  return storage.writeSnapshot(meta, Readable.from([Buffer.alloc(bytes)]), { isDisposable })
}

async function snapshotBytesAfterRestart(): Promise<number | null> {
  await using storage = open(false)
  await storage.load()
  const snapshot = await storage.readSnapshot()
  return snapshot && (await buffer(snapshot.chunks)).length
}

const removeSnapshot = (number: number) =>
  rm(join(directory.data, `snapshot-${number}`), { force: true })

describe.each(FAULTS)('after any %s', (fault) => {
  const onEachStep = (trial: (steps: Steps) => Promise<void>) =>
    failEachStep(fault, async (steps) => {
      current.steps = steps
      await trial(steps)
      await rm(directory.data, { recursive: true })
    })

  test('the first start, a restart, a new segment and a compaction lose no acknowledged write', () =>
    onEachStep(async (steps) => {
      let acknowledged = 0
      await steps.run(async () => {
        for (const index of [1, 2]) {
          await using storage = open()
          await storage.load()
          await storage.append(batchOf(index, index + 1, index, DATA_BYTES))
          acknowledged = index
          await storage.compact({ index: index - 1, term: index - 1 })
        }
      })
      await using storage = open(false)
      const { lastIndex, hardState } = await storage.load()
      expect(lastIndex - acknowledged).toBeOneOf([0, 1])
      expect(hardState.term).toBe(lastIndex)
      if (lastIndex === 0) return
      expect(await storage.entries(lastIndex, lastIndex + 1, ALL)).toEqual([
        entryOf(lastIndex, lastIndex, DATA_BYTES),
      ])
    }))

  /** Replaces a snapshot of 10 bytes with one of 20, and returns whether that was acknowledged. */
  async function replaceSnapshot(steps: Steps, wasDisposable: boolean, isDisposable: boolean) {
    const storage = open()
    await storage.load()
    await writeSnapshot(storage, 10, wasDisposable)
    return await steps.run(() =>
      writeSnapshot(storage, 20, isDisposable).finally(() => storage.close()),
    )
  }

  test('only the old or the new snapshot is left', () =>
    onEachStep(async (steps) => {
      const isDone = await replaceSnapshot(steps, false, false)
      expect(await snapshotBytesAfterRestart()).toBeOneOf(isDone ? [20] : [10, 20])
      expect(await filesIn(directory.data)).toHaveLength(4)
    }))

  test('in a snapshot, the disposable snapshots may still be deleted', () =>
    onEachStep(async (steps) => {
      await replaceSnapshot(steps, true, true)
      for (const number of [1, 2]) await removeSnapshot(number)
      expect(await snapshotBytesAfterRestart()).toBeNull()
      expect((await filesIn(directory.data)).filter((name) => name !== '.reserve')).toEqual([
        'log-1',
        'manifest',
      ])
    }))

  test('a start still discards a disposable snapshot that was deleted', () =>
    onEachStep(async (steps) => {
      {
        await using storage = open(false)
        await storage.load()
        await writeSnapshot(storage, 10, true)
      }
      await removeSnapshot(1)
      await rm(join(directory.data, '.reserve'))
      await steps.run(snapshotBytesAfterRestart)
      expect(await snapshotBytesAfterRestart()).toBeNull()
    }))
})
