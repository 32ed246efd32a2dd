import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, test } from 'vitest'
import { CertificateExpiry } from '../../src/transport/certificate-expiry.ts'

const DAY_MS = 86_400_000

function issue(name: string, days: readonly [from: number, to: number], issuer?: string): string {
  const [notBefore, notAfter] = [new Date(days[0] * DAY_MS), new Date(days[1] * DAY_MS)]
  return certify(name, '127.0.0.1', issuer, { notBefore, notAfter }).cert
}

function start() {
  const warnings: string[] = []
  const timers = new Set<() => void>()
  let nowMs = 0
  const clock = {
    timeOfDay: () => nowMs,
    every: (_: number, check: () => void) => (timers.add(check), () => void timers.delete(check)),
  }
  const expiry = new CertificateExpiry('node a', clock, (text, code) =>
    warnings.push(`${code} ${text}`),
  )
  /** Returns the new warnings. */
  const onDay = (day: number): string[] => {
    nowMs = day * DAY_MS
    for (const check of timers) check()
    return warnings.splice(0)
  }
  return { expiry, onDay }
}

const about = (pattern: RegExp): unknown[] => [expect.stringMatching(pattern)]

test.each([
  [365, 335],
  [90, 81],
])(
  'a certificate for %i days causes one warning on day %i, and one after its expiry',
  (last, due) => {
    const { expiry, onDay } = start()
    const cert = issue('peer', [0, last])
    expiry.watch([{ cert }, { cert: Buffer.from(cert) }])
    expect(onDay(due - 0.01)).toEqual([])
    expect(onDay(due)).toEqual(about(/^CERTIFICATE_EXPIRING node a .*"CN=peer", which expires on/))
    expect(onDay(last)).toEqual([])
    expect(onDay(last + 1)).toEqual(about(/which expired on/))
    expect(expiry.remainingSeconds()).toBe(-86_400)
  },
)

test('a renewal replaces the certificate, and does not repeat the warning about its CA', () => {
  const { expiry, onDay } = start()
  const ca = issue('ca', [0, 400])
  expiry.watch([{ cert: issue('old', [0, 500], 'ca'), ca }])
  expect(onDay(380)).toEqual(about(/CN=ca/))
  expiry.watch([{ cert: issue('new', [0, 390], 'ca'), ca }])
  expect(onDay(380)).toEqual(about(/CN=new/))
  expect(expiry.remainingSeconds()).toBe(10 * 86_400)
})

test('follows the chain to its root, and ignores the other CAs of a bundle', () => {
  const { expiry, onDay } = start()
  const ca = [
    issue('unrelated', [0, 1]) + issue('intermediate', [0, 2], 'root'),
    issue('intermediate', [0, 900], 'root') + issue('root', [0, 400]),
    '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----',
  ]
  expiry.watch([{ cert: issue('peer', [0, 900], 'intermediate'), ca }])
  expect(onDay(100)).toEqual([])
  expect(onDay(380)).toEqual(about(/CN=root/))
})

test('has no remaining time without a certificate, and stops when it is closed', () => {
  const { expiry, onDay } = start()
  expiry.watch([{}])
  expect(expiry.remainingSeconds()).toBeNull()
  expiry.watch([{ cert: issue('peer', [0, 100]) }])
  expiry.close()
  expect(onDay(200)).toEqual([])
})
