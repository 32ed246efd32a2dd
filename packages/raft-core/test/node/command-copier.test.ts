import { expect, test } from 'vitest'
import { CommandCopier } from '../../src/node/proposals/command-copier.ts'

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
    expect(copy.byteOffset % 8).toBe(0)
    expect(copy.buffer.byteLength).toBeLessThanOrEqual(Math.max(8_192, copy.length))
  }
  expect(copies[1]!.buffer).toBe(copies[2]!.buffer)
})

test('transferring the buffer of one copy does not empty the others', () => {
  const { structuredClone } = globalThis as unknown as {
    structuredClone: (value: unknown, options: { transfer: unknown[] }) => unknown
  }
  const copier = new CommandCopier()
  const [first, second] = [1, 2].map((byte) => copier.copy(Uint8Array.of(byte)))
  try {
    structuredClone(first, { transfer: [first!.buffer] })
  } catch (error) {
    // Node 20 copies the buffer, and later versions reject the transfer.
    expect(error).toMatchObject({ name: 'DataCloneError' })
  }
  expect([second, copier.copy(Uint8Array.of(3))]).toEqual([Uint8Array.of(2), Uint8Array.of(3)])
})
