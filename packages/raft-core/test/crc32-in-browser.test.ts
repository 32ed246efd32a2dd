import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { crc32 } from '../src/codec/crc32.ts'

test('crc32 gives the same checksums without zlib', async () => {
  vi.resetModules()
  vi.doMock('../src/platform/builtin.ts', () => ({ builtinModule: undefined }))
  const browser = await import('../src/codec/crc32.ts')
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), fc.uint8Array(), (a, b) => {
      expect(browser.crc32(b, browser.crc32(a))).toBe(crc32(Uint8Array.of(...a, ...b)))
    }),
  )
})
