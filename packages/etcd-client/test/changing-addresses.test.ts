import dns from 'node:dns'
import { expect, test, vi } from 'vitest'
import { Addresses } from '../src/network/addresses.ts'

test('the addresses of a name run out even if DNS returns changing subsets', () => {
  const dialed: string[] = []
  using lookup = vi.spyOn(dns, 'lookup')
  lookup.mockImplementation(((
    _host: string,
    _options: object,
    respond: (error: null, found: object) => void,
  ) => {
    const subset = dialed.length % 2 === 0 ? ['a', 'b'] : ['b', 'c']
    respond(
      null,
      subset.map((address) => ({ address, family: 4 })),
    )
  }) as never)
  let addresses: Addresses | null = new Addresses()
  while (addresses !== null && dialed.length < 20) {
    addresses.lookup('members.test', {}, (_error, address) => dialed.push(address as string))
    addresses = addresses.without(dialed.at(-1))
  }
  expect(dialed).toEqual(['a', 'b', 'a'])
})
