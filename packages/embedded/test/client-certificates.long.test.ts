import { expect, test, vi } from 'vitest'
import { startEmbedded } from '../src/index.ts'
import { newDirectory, QUIET } from './support.ts'

test.each([true, false])('warns only if auth.clientCertificates is set: %s', async (isSet) => {
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  const auth = { clientCertificates: isSet }
  await using _ = await startEmbedded({ ...QUIET, location: await newDirectory(), auth })
  const messages = warn.mock.calls.map(([message]) => String(message))
  expect(messages.join().includes('auth.clientCertificates has no effect')).toBe(isSet)
})
