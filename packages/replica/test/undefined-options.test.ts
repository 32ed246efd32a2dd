import { memoryStorage } from '@coracle/storage-memory'
import { inherited, withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { defineMachine, startReplica } from '../src/index.ts'
import { resolveSettings } from '../src/options.ts'
import { counter } from './support.ts'

test('an undefined option has its default', () => {
  const { settings, cluster } = resolveSettings(withUndefined())
  const defaults = resolveSettings({})
  expect(cluster).toStrictEqual(defaults.cluster)
  expect(JSON.stringify(settings)).toBe(JSON.stringify(defaults.settings))
})

test('machines, commands and reads accept undefined options', async () => {
  const machine = defineMachine(withUndefined(counter))
  const options = withUndefined({ storage: memoryStorage(), log() {} })
  await using replica = await startReplica(machine, options)
  await replica.commands.add(2, withUndefined())
  expect(await replica.read(({ count }) => count, withUndefined())).toBe(2)
})

test('a replica uses inherited options', async () => {
  const options = inherited({ storage: memoryStorage(), log() {}, maxCommandBytes: 0 })
  await expect(startReplica(defineMachine(counter), options)).rejects.toThrow('maxCommandBytes')
})
