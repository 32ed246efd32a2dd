import { expect, test } from 'vitest'
import { parseCertificates } from '../../src/transport/certificate-chain.ts'
import { CertificateExpiry } from '../../src/transport/certificate-expiry.ts'
import { manualClock } from '../shared-transport/scripted-process.ts'
import { ROOT } from './pfx.ts'

test('a certificate is reported once before it expires, and once more afterwards', () => {
  const endMs = Date.parse(parseCertificates(ROOT)[0]!.validTo)
  const clock = manualClock()
  const timeOfDay = () => endMs - 60_000 + clock.now()
  const warnings: string[] = []
  const expiry = new CertificateExpiry('node a', { ...clock, timeOfDay }, (message) =>
    warnings.push(message),
  )
  expiry.watch([{ cert: ROOT }])
  clock.advance(120_000)
  expect(warnings).toEqual([
    expect.stringContaining('which expires on'),
    expect.stringContaining('which expired on'),
  ])
})
