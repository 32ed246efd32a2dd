/** The monitor is in raft-core, whose tests cannot create certificates, because they do not depend on Node. */
import { CertificateExpiry } from '@coracle/raft-core/internal/node'
import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, test } from 'vitest'
import { startNode } from './nodes.ts'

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

test('ignores a superseded issuer in its own chain, and watches a CA that is only for callers', () => {
  const { expiry, onDay } = start()
  const cert = issue('peer', [0, 900], 'ca') + issue('ca', [0, 2], 'old') + issue('ca', [0, 900])
  expiry.watch([{ cert, ca: issue('old clients', [0, 1]) + issue('clients', [0, 400]) }])
  expect(onDay(100)).toEqual([])
  expect(onDay(380)).toEqual(about(/CN=clients/))
})

test('has no remaining time without a certificate, and stops when it is closed', () => {
  const { expiry, onDay } = start()
  expiry.watch([{}])
  expect(expiry.remainingSeconds()).toBeNull()
  expiry.watch([{ cert: issue('peer', [0, 100]) }])
  expiry.close()
  expect(onDay(200)).toEqual([])
})

test('a transport checks its certificates when it starts, and after each renewal', async () => {
  const identity = (name: string, notAfter: Date) =>
    certify(name, '127.0.0.1', undefined, { notBefore: new Date(0), notAfter })
  const [soon, late] = [new Date(Date.now() + DAY_MS), new Date(Date.now() + 100 * DAY_MS)]
  const warnings: string[] = []
  const first = identity('first', soon)
  const options = {
    tls: { ...first, ca: first.cert },
    onWarning: (text: string) => warnings.push(text),
  }
  const { transport } = await startNode('a', options)
  expect(warnings.splice(0)).toEqual(about(/^node a .*CN=first/))
  const second = identity('second', late)
  transport.renewTls({ ...second, ca: second.cert })
  expect(transport.certificateExpirySeconds?.()).toBeGreaterThan(99 * 86_400)
  transport.renewTls({ whenCalling: identity('third', soon) })
  expect(warnings).toEqual(about(/CN=third/))
})
