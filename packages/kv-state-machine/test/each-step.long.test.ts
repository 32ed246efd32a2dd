/** Fails each file operation of a durable store, and then opens the store again. */
import { memoryStateFiles } from '@coracle/raft-core'
import { failEachStep, FAULTS } from '@coracle/tooling-vitest/fail-each-step'
import { expect, test } from 'vitest'
import type { DurableKvStateMachine } from '../src/index.ts'
import { metaAt, open, signal } from './on-disk.ts'
import { applyCompact, applyPut, pairs, read } from './requests.ts'

const KEYS = ['a', 'b']
const valueAt = (index: number): string => String(index).repeat(200)

/** Overwrites all keys, so that the files of the previous snapshot become obsolete. */
async function persist(machine: DurableKvStateMachine, index: number): Promise<void> {
  for (const key of KEYS) applyPut(machine, key, valueAt(index))
  applyCompact(machine, machine.revision)
  await machine.defragment()
  await machine.persist(metaAt(index), { signal })
}

async function install(machine: DurableKvStateMachine, index: number): Promise<void> {
  await using leader = await open(memoryStateFiles())
  for (let each = 1; each <= index; each++) await persist(leader, each)
  const { meta, chunks } = (await leader.readSnapshot())!
  await machine.writeSnapshot(meta, chunks)
  await machine.adopt({ signal })
}

const contentAt = (index: number) =>
  index === 0 ? [] : KEYS.map((key) => `${key}=${valueAt(index)}`)

test.each(FAULTS)(
  'after any %s, the store has the acknowledged snapshot or the next one',
  (fault) =>
    failEachStep(fault, async (steps) => {
      const files = steps.intercept(memoryStateFiles(), ['names', 'read', 'write', 'remove'])
      let acknowledged = 0
      await steps.run(async () => {
        for (const save of [persist, persist, install]) {
          await using machine = await open(files, { onFault() {} })
          await save(machine, acknowledged + 1)
          acknowledged += 1
        }
      })
      await using machine = await open(files)
      expect(KEYS.flatMap((key) => pairs(read(machine, key)))).toBeOneOf([
        contentAt(acknowledged),
        contentAt(acknowledged + 1),
      ])
    }),
)
