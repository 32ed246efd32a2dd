import { systemEnvironment } from '@coracle/raft-core'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { type KvStateMachine, kvStateMachine } from '../src/index.ts'
import { applyCompact, applyDelete, applyPut, bytes, text } from './requests.ts'

const WANTED = { cancelled: false }
const VALUE = 'v'.repeat(1_000)
const inspect = (machine: KvStateMachine) => machine.cooperative(systemEnvironment()).inspect()

/**
 * Returns the usage under a prefix, with each entry formatted as
 * `<name> <keys> <live kB>+<history kB>`.
 */
async function usageOf(machine: KvStateMachine, prefix: string): Promise<string[]> {
  const { children } = await inspect(machine).usage(bytes(prefix), 10, WANTED)
  return children.map(
    ({ key, keys, liveBytes, historyBytes }) =>
      `${text(key)} ${keys} ${Math.floor(liveBytes / 1_000)}+${Math.floor(historyBytes / 1_000)}`,
  )
}

test('usage() reports current data and history separately, and excludes compacted data', async () => {
  const machine = kvStateMachine({ sweepAtOnce: 1, sweepPerCommand: 1 })
  for (const key of ['/a/1', '/a/1', '/a/1', '/a/x/2', '/a', '/\xff/1', '/\xff/2', '0'])
    applyPut(machine, key, VALUE)
  applyDelete(machine, '/\xff', '0')
  expect(await usageOf(machine, '/')).toEqual(['/a/ 2 2+2', '/\xff/ 0 0+2', '/a 1 1+0'])
  expect(await usageOf(machine, '')).toContain('/a/ 2 2+2')
  applyCompact(machine, machine.revision)
  expect(await usageOf(machine, '/')).toEqual(['/a/ 2 2+0', '/a 1 1+0'])
})

test('usage() is not affected by concurrent writes', LONG, async () => {
  const machine = kvStateMachine()
  for (let i = 0; i < 9_000; i++) applyPut(machine, `k${i}`, i === 17 ? VALUE : '')
  const usage = inspect(machine).usage(bytes(''), 1, WANTED)
  applyDelete(machine, 'k', 'l')
  expect(await usage).toMatchObject({ total: { keys: 9_000 }, children: [{ key: bytes('k17') }] })
})

test("versions() lists a key's history, excluding compacted versions", () => {
  const machine = kvStateMachine({ sweepAtOnce: 1 })
  for (const key of ['a', 'a', 'b']) applyPut(machine, key)
  applyDelete(machine, 'a')
  applyPut(machine, 'a')
  const upTo = (revision: number) =>
    [...inspect(machine).versions(bytes('a'), revision)].map((each) =>
      each.isDeletion ? -each.revision : each.revision,
    )
  expect([upTo(6), upTo(4)]).toEqual([
    [6, -5, 3, 2],
    [3, 2],
  ])
  applyCompact(machine, 4)
  expect([upTo(6), upTo(3)]).toEqual([[6, -5, 3], []])
})

test('deletions() omits recreated keys and compacted revisions', async () => {
  const machine = kvStateMachine()
  for (const key of ['a/1', 'a/2', 'a/3', 'b']) applyPut(machine, key)
  applyDelete(machine, 'a/', 'a0')
  applyDelete(machine, 'b')
  applyPut(machine, 'a/2')
  const ofB = { revision: 7, keys: 1, prefix: bytes('b') }
  const deletions = () => inspect(machine).deletions(bytes(''), 10, WANTED)
  expect(await deletions()).toEqual([ofB, { revision: 6, keys: 2, prefix: bytes('a/') }])
  applyCompact(machine, 6)
  expect(await deletions()).toEqual([ofB])
})
