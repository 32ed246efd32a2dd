import { describe, expect, test } from 'vitest'
import { placesToListen, placeToCall, type Security } from '../../src/transport/places.ts'

const PLAIN: Security = { tls: null, mixed: null }
const TLS: Security = { tls: {}, mixed: null }
const FROM_PLAIN: Security = { tls: {}, mixed: { listen: 'plain' } }
const TO_PLAIN: Security = { tls: {}, mixed: { listen: 'tls' } }

const PORT = { host: 'b', port: 1 }

/**
 * Returns whether TLS is enabled for three listeners: one without the `secure` option, one with
 * `secure: true`, and one with `secure: false`.
 */
function listens(security: Security): boolean[] {
  const listen = [PORT, { ...PORT, secure: true }, { ...PORT, secure: false }]
  return placesToListen(listen, security).map(({ secure }) => secure)
}

/** Whether outbound connections use TLS, for each address scheme. */
function calls(security: Security): boolean[] {
  return ['b:1', 'https://b:1', 'http://b:1'].map((each) => placeToCall(each, security).secure)
}

describe('TLS', () => {
  test('all connections use TLS by default if a certificate is set', () => {
    expect(listens(TLS)).toEqual([true, true, true])
    expect(placeToCall('b:1', TLS)).toEqual({ host: 'b', port: 1, secure: true })
    expect(placeToCall('unixs:///b', TLS)).toEqual({ path: '/b', secure: true })
    expect(() => placeToCall('http://b:1', TLS)).toThrow(
      'plaintext address, but this node uses TLS',
    )
  })

  test('the `mixed` option allows both TLS and plaintext endpoints', () => {
    expect(listens(FROM_PLAIN)).toEqual([false, true, false])
    expect(listens(TO_PLAIN)).toEqual([true, true, false])
    expect(calls(FROM_PLAIN)).toEqual([false, true, false])
    expect(calls(TO_PLAIN)).toEqual([false, true, false])
  })

  test('TLS is disabled if no certificate is set', () => {
    expect(placesToListen(PORT, PLAIN)).toEqual([{ ...PORT, secure: false }])
    expect(() => listens(PLAIN)).toThrow(RangeError)
    expect(placeToCall('http://b:1', PLAIN).secure).toBe(false)
    expect(() => placeToCall('https://b:1', PLAIN)).toThrow('this node has no certificate')
  })
})

test('at least one listen endpoint is required', () => {
  expect(() => placesToListen([], TLS)).toThrow(
    new RangeError('listen must contain at least one endpoint'),
  )
})

test('rejects a malformed peer address', () => {
  expect(() => placeToCall('nonsense', PLAIN)).toThrow('invalid address nonsense')
})
