import { expect, test } from 'vitest'
import { CommandCopier } from '../../src/node/command-copier.ts'

test('copies stay intact, and each retains at most 8 KiB or its own size', () => {
  const copier = new CommandCopier()
  const lengths = [0, 1, 255, 1_024, 1_025, 1_000, 9_000]
  const command = (at: number): Uint8Array => new Uint8Array(lengths[at % lengths.length]!).fill(at)
  const copies = Array.from({ length: 70 }, (_, at) => {
    const original = command(at)
    const copy = copier.copy(original)
    original.fill(255)
    return copy
  })
  for (const [at, copy] of copies.entries()) {
    expect([copy.length, copy.every((byte) => byte === at)]).toEqual([command(at).length, true])
    expect(copy.buffer.byteLength).toBeLessThanOrEqual(Math.max(8_192, copy.length))
  }
  expect(copies[1]!.buffer).toBe(copies[2]!.buffer)
})
