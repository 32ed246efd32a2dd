import { expect, test } from 'vitest'
import { START_OPTIONS } from '../src/node/node.ts'
import { describeUnknownOption, warnUnknownOptions } from '../src/warnings/warnings.ts'
import { voters } from './support/messages.ts'
import { World } from './support/world.ts'

test.each([
  ['tickms', ': did you mean tickMs?'],
  ['electoinTicks', ': did you mean electionTicks?'],
  ['members', ': did you mean membership?'],
  ['peers', ': did you mean membership?'],
  ['colour', ''],
])('the suggestion for the option %s', (name, hint) => {
  expect(describeUnknownOption(name, START_OPTIONS)).toBe(`unknown option ${name}${hint}`)
})

test('several unknown options cause one warning, and undefined values are skipped', () => {
  const warnings: string[] = []
  const options: Record<string, unknown> = { id: 'a', ssl: {}, colour: 1, size: undefined }
  const known = warnUnknownOptions('connect', options, ['id', 'tls'], (each) => warnings.push(each))
  expect(known).toEqual({ id: 'a' })
  expect(warnings).toEqual([
    'connect ignores the unknown option ssl: did you mean tls?; and the unknown option colour',
  ])
})

test('startNode warns about a misspelled option', async () => {
  await using world = new World()
  const options = { membership: voters('a'), tickms: 5 }
  expect((await world.start('a', options)).warnings).toEqual([expect.stringContaining('tickMs?')])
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
