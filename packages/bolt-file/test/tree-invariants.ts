/**
 * Checks the B+tree invariants that bbolt needs in order to modify a file. Stricter than
 * `checkBolt`, and independent of the reader.
 */
import { hex } from './memory-file.ts'

interface Subtree {
  readonly height: number
  /** All leaf keys in the subtree, hex-encoded. */
  readonly keys: readonly string[]
}

/** Returns a description of each violated invariant. */
export function findViolations(file: Uint8Array): readonly string[] {
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength)
  const u32 = (at: number): number => view.getUint32(at, true)
  const pageSize = u32(24)
  const broken: string[] = []

  function visit(id: number, isRoot: boolean): Subtree {
    const check = (holds: boolean, invariant: string): void => {
      if (!holds) broken.push(`page ${id}: ${invariant}`)
    }
    const start = id * pageSize
    const end = start + (u32(start + 12) + 1) * pageSize
    const isLeaf = view.getUint16(start + 8, true) === 2
    const count = view.getUint16(start + 10, true)
    const children = Array.from({ length: count }, (_, i): Subtree => {
      const element = start + 16 * (i + 1)
      const keyAt = element + u32(element + (isLeaf ? 4 : 0))
      const keyEnd = keyAt + u32(element + (isLeaf ? 8 : 4))
      const key = hex(file.subarray(keyAt, keyEnd))
      check(key !== '', 'no key is empty')
      check(keyEnd + (isLeaf ? u32(element + 12) : 0) <= end, 'elements end within their page')
      if (isLeaf && u32(element) === 1) visit(u32(keyEnd), true)
      if (isLeaf) return { height: 0, keys: [key] }
      const child = visit(u32(element + 8), false)
      check(child.keys[0] === key, 'a separator equals the first key of its child')
      return child
    })
    const keys = children.flatMap((child) => child.keys)
    const height = children[0]?.height ?? 0
    check(isLeaf || count >= 2, 'a branch has at least two children')
    check(isRoot || count >= 1, 'only a root is empty')
    check(count < 0xff_ff, 'a page has fewer than 65,535 elements')
    check(
      children.every((child) => child.height === height),
      'all leaves have the same depth',
    )
    check(
      keys.every((key, i) => key > (keys[i - 1] ?? '')),
      'keys ascend',
    )
    return { height: height + 1, keys }
  }

  visit(u32(32), true)
  return broken
}
