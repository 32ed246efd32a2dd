import { describe, expect, test } from 'vitest'
import { START_OPTIONS } from '../src/node/node.ts'
import { checkOptionNames, checkPropertyNames, suggestName } from '../src/option-names.ts'
import { bootstrapMembership } from '../src/types.ts'
import { voters } from './support/messages.ts'
import { World } from './support/world.ts'

test.each([
  ['tickms', START_OPTIONS, 'did you mean tickMs?'],
  ['electoinTicks', START_OPTIONS, 'did you mean electionTicks?'],
  ['members', START_OPTIONS, 'did you mean membership?'],
  ['peers', START_OPTIONS, 'did you mean membership?'],
  ['revision', ['startRevision', 'signal'], 'did you mean startRevision?'],
  ['cacert', ['cert', 'ca'], 'did you mean ca?'],
  ['ttlMs', ['ttl'], 'did you mean ttl, which is not in milliseconds?'],
  ['colour', ['id', 'tls'], 'expected id, tls'],
  ['freeze', START_OPTIONS, expect.stringMatching(/^the nearest valid name is \w+$/)],
  ['ttl', [], 'none are supported'],
])('the suggestion for the name %s', (name, known, suggestion) => {
  expect(suggestName(name, known)).toEqual(suggestion)
})

describe('checkOptionNames', () => {
  const hints = { unlisted: ['secret'], advice: { ttl: 'use a lease' } }
  const check = (options: unknown) => () => checkOptionNames('put', options, ['signal'], hints)

  test.each([
    ['a known name', { signal: 1 }],
    ['an unlisted name', { secret: 1 }],
    ['an undefined value', { other: undefined }],
    ['an AbortController', new AbortController()],
    ['no options', undefined],
  ])('accepts %s', (_, options) => {
    expect(check(options)).not.toThrow()
  })

  test.each([
    [{ secrets: null }, 'secrets: expected signal'],
    [Object.create({ sginal: 1 }), 'sginal: did you mean signal?'],
    [{ onError() {} }, 'onError: expected signal'],
    [{ ttl: 0 }, 'ttl: use a lease'],
    [{ toString: 1 }, 'toString: expected signal'],
    [{ 'a\nb': 1 }, '"a\\nb": expected signal'],
  ])('rejects an unknown name (%#)', (options, message) => {
    expect(check(options)).toThrow(new TypeError(`put: unknown option ${message}`))
  })
})

test('checkPropertyNames rejects an unknown name even if it is undefined', () => {
  expect(() => checkPropertyNames('keys', { from: 1, too: undefined }, ['from', 'to'])).toThrow(
    new TypeError('keys: unknown property too: did you mean to?'),
  )
})

test('startNode rejects a misspelled option', async () => {
  await using world = new World()
  const options = { membership: voters('a'), tickms: 5 }
  await expect(world.start('a', options)).rejects.toThrow('did you mean tickMs?')
})

test("a node's methods reject unknown names, without an effect", async () => {
  await using world = await World.of(['a'])
  const { node } = world.at('a')
  const before = node.status()
  const [typo, peer] = [{ typo: 1 } as object, { id: 'b', address: 'b' }]
  const calls = [
    node.propose(Uint8Array.of(1), typo),
    node.read(typo),
    node.read({ consistency: { maxLagMs: 1, ...typo } }),
    node.reconfigure(typo),
    node.snapshot(typo),
    node.addMember(peer, typo),
    node.changeMembership([{ type: 'add-learner', peer }], typo),
    node.changeMembership([{ type: 'add-learner', peer, ...typo }]),
    node.changeMembership([{ type: 'remove', id: 'a', ...typo }]),
    node.replaceMember({ old: 'a', replacement: peer, ...typo }),
    node.addMember({ ...peer, ...typo }),
    node.changeMembership([{ type: 'add-learner', peer: { ...peer, ...typo } }]),
    node.replaceMember({ old: 'a', replacement: { ...peer, ...typo } }),
  ].map((call) => call.catch(String))
  expect(() => node.watch(typo)).toThrow('unknown option typo')
  expect(() => node.backup(typo)).toThrow('unknown option typo')
  await world.settle()
  for (const error of await Promise.all(calls))
    expect(error).toMatch(/^TypeError: .*unknown option typo/)
  expect(node.status()).toEqual(before)
})

test.each(['learner', 'isLearner'])('a peer with %s does not become a voter', async (name) => {
  await using world = await World.of(['a'])
  const { node } = world.at('a')
  const peer = { id: 'b', address: 'b', [name]: true }
  const advice = `unknown option ${name}: add a learner with changeMembership`
  expect(() => bootstrapMembership([peer])).toThrow(advice)
  await expect(node.addMember(peer)).rejects.toThrow(advice)
  await expect(world.start('b', { membership: [peer] })).rejects.toThrow(advice)
})

test('read and propose can share their options', async () => {
  await using world = await World.of(['a'])
  const { node } = world.at('a')
  const options = { signal: new AbortController().signal, consistency: 'linearizable' } as const
  const calls = Promise.all([node.propose(Uint8Array.of(1), options), node.read(options)])
  await world.settle()
  await expect(calls).resolves.toHaveLength(2)
})
