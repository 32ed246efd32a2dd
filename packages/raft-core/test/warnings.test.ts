import { expect, test } from 'vitest'
import { warnUnknownOptions } from '../src/warnings/warnings.ts'
import { voters } from './support/messages.ts'
import { World } from './support/world.ts'

test('several unknown options cause one warning, and undefined values are skipped', () => {
  const warnings: string[] = []
  const options: Record<string, unknown> = { id: 'a', ssl: {}, colour: 1, size: undefined }
  const known = warnUnknownOptions('connect', options, ['id', 'tls'], (each) => warnings.push(each))
  expect(known).toEqual({ id: 'a' })
  expect(warnings).toEqual([
    'connect ignores the unknown option ssl: did you mean tls?; and the unknown option colour: expected id, tls',
  ])
})

test('startNode rejects a transport for another id, unless the node has no peers', async () => {
  await using world = new World()
  const idle = async () => {}
  const methods = { start: idle, setPeers() {}, send() {}, sendSnapshot: idle }
  const transport = { ...methods, nodeId: 'b', [Symbol.asyncDispose]: idle }
  await expect(world.start('a', { transport, membership: voters('a', 'b') })).rejects.toThrow(
    "the transport was created with the id b, but the node's id is a",
  )
  const { node } = await world.start('a', { transport, membership: voters('a') })
  expect(node.status().role).toBe('leader')
})
