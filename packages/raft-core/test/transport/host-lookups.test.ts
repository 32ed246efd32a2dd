import dns from 'node:dns'
import { describe, expect, test, vi } from 'vitest'
import { HostLookups } from '../../src/transport/host-lookups.ts'
import { peerSocketOptions } from '../../src/transport/socket-options.ts'
import type { HostAddress } from '../../src/transport/system-resolver.ts'
import { pass, virtualTime } from '../shared-transport/network.ts'

const at = (address: string): HostAddress[] => [{ address, family: 4 }]

/** Creates lookups whose queries run until the test responds. */
function start() {
  const queries: { name: string; respond(result: HostAddress[] | string): void }[] = []
  const lookups = new HostLookups(
    (name) =>
      new Promise((resolve, reject) => {
        const respond = (result: HostAddress[] | string): void =>
          typeof result === 'string' ? reject({ code: result }) : resolve(result)
        queries.push({ name, respond })
      }),
    virtualTime(),
  )
  return {
    request: (name: string): void => void lookups.find(name).catch(() => {}),
    /** Resolves with the first address, or the code of the error. */
    find: (name: string): Promise<unknown> =>
      lookups.find(name).then(
        ([first]) => first?.address,
        ({ code, message }) => code ?? message,
      ),
    running: () => queries.map(({ name }) => name),
    async respond(result: HostAddress[] | string): Promise<void> {
      for (const { respond } of queries.splice(0)) respond(result)
      await pass(0)
    },
  }
}

async function startWithKnownName() {
  const resolver = start()
  resolver.request('a')
  await resolver.respond(at('old'))
  return resolver
}

test('callers share the running lookup of a name, however long it takes', async () => {
  const { find, running, respond } = start()
  const first = find('a')
  await pass(30_000)
  const second = find('a')
  expect(running()).toEqual(['a'])
  await respond(at('new'))
  expect([await first, await second]).toEqual(['new', 'new'])
})

test('a prompt result replaces the previous addresses', async () => {
  const { find, respond } = await startWithKnownName()
  const found = find('a')
  await pass(400)
  await respond(at('new'))
  expect(await found).toBe('new')
})

test('a slow lookup yields the previous addresses, and the next caller gets its result', async () => {
  const { find, respond } = await startWithKnownName()
  const early = find('a')
  await pass(5_000)
  expect([await early, await find('a')]).toEqual(['old', 'old'])
  await respond(at('new'))
  const late = find('a')
  await pass(500)
  expect(await late).toBe('new')
})

test.each([
  ['EAI_AGAIN', 'old'],
  ['ENOTFOUND', 'ENOTFOUND'],
])('after the error %s, a known name yields %s', async (code, expected) => {
  const { find, respond } = await startWithKnownName()
  const found = find('a')
  await respond(code)
  expect(await found).toBe(expected)
})

describe('names whose lookups hang', () => {
  async function startWithSlowNames() {
    const resolver = start()
    for (const name of 'abc') {
      resolver.request(name)
      await pass(20_000)
      await resolver.respond('EAI_AGAIN')
    }
    return resolver
  }

  test('are looked up one at a time, in rotation', async () => {
    const { request, running, respond } = await startWithSlowNames()
    const turns: string[] = []
    for (let round = 0; round < 6; round++) {
      for (let attempt = 0; attempt < 4; attempt++) {
        await pass(5_000)
        for (const name of 'abc') request(name)
      }
      turns.push(running().join())
      await respond('EAI_AGAIN')
    }
    expect(turns.join('')).toBe('abcabc')
  })

  test('fail with their last error while they wait, and do not delay other names', async () => {
    const { find, request, running } = await startWithSlowNames()
    request('a')
    expect(await find('b')).toBe('EAI_AGAIN')
    request('new')
    expect(running()).toEqual(['a', 'new'])
  })

  test('do not wait for a name that is no longer requested', async () => {
    const { request, running } = await startWithSlowNames()
    request('c')
    expect(running()).toEqual(['c'])
  })

  test('are looked up concurrently again after a fast result', async () => {
    const { request, running, respond } = await startWithSlowNames()
    request('a')
    await respond(at('new'))
    await pass(1_000)
    for (const name of 'ba') request(name)
    await respond(at('new'))
    for (const name of 'abc') request(name)
    expect(running()).toEqual(['a', 'b', 'c'])
  })

  test('do not delay a name whose lookup took a second', async () => {
    const { request, running, respond } = await startWithSlowNames()
    request('new')
    await pass(1_000)
    await respond(at('new'))
    for (const name of ['a', 'new']) request(name)
    expect(running()).toEqual(['a', 'new'])
  })

  test('count as slow before their first lookup ends', async () => {
    const { request, running } = await startWithSlowNames()
    request('new')
    await pass(2_000)
    request('a')
    expect(running()).toEqual(['new'])
  })
})

describe('with 1,024 names', () => {
  const names = Array.from({ length: 1_024 }, (_, number) => String(number))

  test('the least recently requested one is forgotten', async () => {
    const { find, request, respond } = start()
    for (const name of [...names, '0']) request(name)
    await respond(at('old'))
    const found = ['new', '0', '2', '1'].map(find)
    await respond('EAI_AGAIN')
    expect(await Promise.all(found)).toEqual(['EAI_AGAIN', 'old', 'old', 'EAI_AGAIN'])
  })

  test('another name is rejected while all lookups run', async () => {
    const { find, request } = start()
    for (const name of names) request(name)
    expect(await find('new')).toMatch('1024 other lookups are running')
  })
})

describe('the options of a socket', () => {
  test.each([
    [5_000, 1_000],
    [1_800, 600],
  ])('with a timeout of %i ms allow %i ms for each address', (timeoutMs, expected) => {
    expect(peerSocketOptions(timeoutMs).autoSelectFamilyAttemptTimeout).toBe(expected)
  })

  test.each([
    ['a.test', true],
    ['a.localhost', false],
  ])('for %s query only the families that the machine has: %s', async (name, isLimited) => {
    using lookup = vi.spyOn(dns, 'lookup')
    lookup.mockImplementation(((_name: string, _options: object, done: Function) =>
      done(null, at('any'))) as never)
    await new Promise((resolve) => peerSocketOptions(5_000).lookup(name, {}, resolve))
    const hints = isLimited && process.platform !== 'win32' ? dns.ADDRCONFIG : 0
    expect(lookup).toHaveBeenCalledWith(name, { all: true, hints }, expect.anything())
  })

  test('supply all addresses, or the first if family selection is disabled', async () => {
    const addresses = [...at('first'), ...at('second')]
    using _ = vi
      .spyOn(dns, 'lookup')
      .mockImplementation(((
        _name: string,
        _options: object,
        done: (error: null, found: HostAddress[]) => void,
      ) => done(null, addresses)) as never)
    const lookUp = (all: boolean): Promise<unknown> =>
      new Promise((resolve) =>
        peerSocketOptions(5_000).lookup('a.test', { all }, (...result) => resolve(result)),
      )
    expect(await lookUp(true)).toEqual([null, addresses])
    expect(await lookUp(false)).toEqual([null, 'first', 4])
  })
})
