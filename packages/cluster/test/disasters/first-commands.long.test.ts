import { buffer } from 'node:stream/consumers'
import { bumpRevision, kvStateMachine, startKvStore } from '@coracle/kv-state-machine'
import { type MemoryDisk, memoryDisk } from '@coracle/storage-memory'
import { virtualTime } from '@coracle/test-clock'
import { failEachStep, FAULTS } from '@coracle/tooling-vitest/fail-each-step'
import { expect, onTestFinished, test, vi } from 'vitest'
import { recoverMember, restoreBackup, startMember } from '../../src/index.ts'
import { startFleet } from '../machines.ts'
import { COMMAND, start } from '../support.ts'
import { count, crashAll, startFive, warns } from './support.ts'

const firstCommands = async () => [COMMAND]

async function startStore(disk: MemoryDisk) {
  const kv = await startKvStore({
    stateMachine: kvStateMachine(),
    environment: virtualTime(),
    cluster: (parts) => startMember({ ...parts, storage: disk.open(), log() {} }),
  })
  onTestFinished(() => kv.close())
  return kv
}

test('every member of a recovered cluster applies the first commands', async () => {
  const [a, b, c] = (await startFleet()).machines
  await crashAll([a, b, c])
  const first = await recoverMember({ storage: c.open(), firstCommands })
  const repeated = await recoverMember({ storage: c.open(), firstCommands })
  expect(repeated.position).toEqual(first.position)
  for (const machine of [a, b]) machine.wipe()
  await Promise.all([c, a, b].map((machine) => machine.start()))
  expect([await count(a), await count(b), await count(c)]).toEqual([3, 4, 5])
})

test('a repeated recovery with first commands still detects a peer with a newer log', async () => {
  const { a, b, c, d, e } = await startFive()
  await e.member.close()
  await count(a)
  await d.member.node.read()
  await crashAll([a, b, c])
  for (let calls = 0; calls < 2; calls += 1)
    await recoverMember({ storage: e.open(), firstCommands })
  const kill = e.startWaiting()
  await warns(e, /they have newer logs/)
  expect(e.warnings).toContain('the log of d ends')
  await kill()
})

test.each([true, false])(
  'a restored store raises its revision (bumpRevision: %s)',
  async (isBumped) => {
    using emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    const original = await startStore(memoryDisk())
    await original.put('key', 'saved')
    const backup = await buffer(original.member.backup())
    const lost = await original.put('key', 'lost')
    const disk = memoryDisk()
    const storage = disk.open()
    await restoreBackup(backup, { storage, firstCommands: isBumped ? bumpRevision() : undefined })
    await storage.close()
    const restored = await startStore(disk)
    expect(await restored.get('key')).toMatchObject({ text: 'saved' })
    expect((await restored.put('key', 'new')).revision).toBeGreaterThan(lost.revision)
    expect(emitWarning).not.toHaveBeenCalled()
  },
)

test('no member starts on a restore whose first commands failed', async () => {
  const backup = await buffer((await start({})).backup())
  const disk = memoryDisk()
  const options = { storage: disk.open(), firstCommands: bumpRevision() }
  await expect(restoreBackup(backup, options)).rejects.toThrow('delete the restored data')
  await options.storage.close()
  await expect(start({ storage: disk.open() })).rejects.toThrow('repeat the restore')
})

test.each(FAULTS)(
  'after any %s in a restore, no member starts without the first commands',
  async (fault) => {
    const backup = await buffer((await start({})).backup())
    await failEachStep(fault, async (steps) => {
      const disk = memoryDisk()
      async function restore(): Promise<void> {
        await using storage = steps.intercept(disk.open(), ['load', 'append', 'writeSnapshot'])
        await restoreBackup(backup, { storage, firstCommands })
      }
      const isDone = await steps.run(restore)
      // This succeeds only if the storage is still empty.
      await Promise.allSettled([restore()])
      const outcome = await start({ storage: disk.open() }).then(
        async ({ node }) => (await node.propose(COMMAND)).result,
        String,
      )
      expect(outcome).toBeOneOf(isDone ? [2] : [2, expect.stringContaining('repeat the restore')])
    })
  },
)

test('a corrupt backup leaves no ID in the storage', async () => {
  const backup = await buffer((await start({})).backup())
  const disk = memoryDisk()
  const storage = disk.open()
  await expect(restoreBackup(backup.subarray(0, -1), { storage })).rejects.toThrow(RangeError)
  await storage.close()
  expect(await disk.open().load()).toEqual(await memoryDisk().open().load())
})
