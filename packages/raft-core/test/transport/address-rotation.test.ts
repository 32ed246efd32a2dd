import { describe, expect, test } from 'vitest'
import { AddressRotation } from '../../src/transport/address-rotation.ts'

describe('AddressRotation', () => {
  test('tries the next address immediately after a failure', () => {
    const addresses = new AddressRotation('a:1,b:1,c:1')
    expect(addresses.current).toBe('a:1')
    expect(addresses.failed('refused')).toBeNull()
    expect(addresses.current).toBe('b:1')
    expect(addresses.failed('refused')).toBeNull()
    expect(addresses.current).toBe('c:1')
  })

  test('reports failure after trying every address, then starts over', () => {
    const addresses = new AddressRotation('a:1,b:1')
    addresses.failed('refused')
    expect(addresses.failed('nobody answers')).toBe('a:1: refused; b:1: nobody answers')
    expect(addresses.current).toBe('a:1')
    expect(addresses.failed('refused again')).toBeNull()
  })

  test('the combined error message does not depend on which address was tried first', () => {
    const addresses = new AddressRotation('a:1,b:1')
    addresses.failed('refused')
    addresses.succeeded()
    expect(addresses.failed('broken')).toBeNull()
    expect(addresses.failed('refused')).toBe('a:1: refused; b:1: broken')
  })

  test('keeps using the address that succeeded', () => {
    const addresses = new AddressRotation('a:1,b:1,c:1')
    addresses.failed('refused')
    addresses.succeeded()
    expect(addresses.current).toBe('b:1')
    expect(addresses.inOrder()).toEqual(['b:1', 'c:1', 'a:1'])
  })

  test('omits the address from the error if the peer has only one address', () => {
    const addresses = new AddressRotation('a:1')
    expect(addresses.failed('refused')).toBe('refused')
    expect(addresses.current).toBe('a:1')
    expect(addresses.inOrder()).toEqual(['a:1'])
  })
})
