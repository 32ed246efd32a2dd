/** A store that a group host has rebuilt never repeats the revisions of lost writes. */
import { memoryStateFiles, type Storage, wrapStorage } from '@coracle/raft-core'
import { eventually, until } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { durableKvStateMachine, startKvStore } from '../src/index.ts'
import { Directory, type HostOptions, startHost } from './hosted-store.ts'

const ROLLBACK = { allowRollback: true, onWarning() {} }

/** Runs a host for a single write, and returns its revision. */
async function writeOnce(directory: Directory, options?: Partial<HostOptions>): Promise<number> {
  await using host = await startHost(directory, options)
  const kv = (await eventually(() => host.get('room'))) ?? (await host.create('room', ['a']))
  return (await kv.put('key', 'value')).revision
}

/** Returns a copy of a directory, and a revision that the copy lacks. */
async function loseWrite() {
  const directory = new Directory()
  await writeOnce(directory)
  return { copy: await directory.copy(), lost: await writeOnce(directory) }
}

test('each rebuild raises the revision, even from the same copy, and a restart does not', async () => {
  const { copy, lost } = await loseWrite()
  const first = await writeOnce(await copy.copy(), ROLLBACK)
  const second = await writeOnce(copy, ROLLBACK)
  const laterCopy = await copy.copy()
  expect(first).toBeGreaterThan(lost)
  expect(second).toBeGreaterThan(first)
  expect(await writeOnce(copy)).toBe(second + 1)
  expect(await writeOnce(laterCopy, ROLLBACK)).toBeGreaterThan(second + 1)
})

test('a rebuild raises the revision of a store with files', async () => {
  const { copy, lost } = await loseWrite()
  await using stateMachine = durableKvStateMachine(memoryStateFiles())
  const start: HostOptions['start'] = (options) => startKvStore({ ...options, stateMachine })
  expect(await writeOnce(copy, { ...ROLLBACK, start })).toBeGreaterThan(lost)
})

test.each([0, 1, 2])(
  'a rebuild that fails after %i of its commands is completed after a restart',
  async (count) => {
    const { copy, lost } = await loseWrite()
    let commands = 0
    const host = await startHost(copy, {
      ...ROLLBACK,
      start({ storage, ...options }) {
        const append: Storage['append'] = async (batch) => {
          commands += batch.entries.filter(({ type }) => type === 'command').length
          if (commands > count) throw new Error('power failure')
          await storage.append(batch)
        }
        return startKvStore({ ...options, storage: wrapStorage(storage, { append }) })
      },
    })
    await until(() => host.status().failed.length > 0)
    await host.close()
    expect(await writeOnce(copy)).toBeGreaterThan(lost)
  },
)

test('a restore without bumpRevision raises the revision', async () => {
  const [source, target] = [await startHost(new Directory()), await startHost(new Directory())]
  const original = await source.create('room', ['a'])
  const restored = await target.restore('room', source.backup('room'))
  const [lost, next] = [await original.put('key', ''), await restored.put('key', '')]
  expect(next.revision).toBeGreaterThan(lost.revision)
})
