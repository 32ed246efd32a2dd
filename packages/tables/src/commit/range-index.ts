/** An interval tree for finding the subscribers whose keys or ranges contain a given key. */
import { compareKeys, type Range } from '../format/keys.ts'

/** A treap node, sorted by `from` and `serial`, and max-heap ordered by `priority`. */
interface Node<Member> extends Range {
  readonly member: Member
  readonly serial: number
  readonly priority: number
  left: Tree<Member>
  right: Tree<Member>
  /** The largest upper bound of any range in this subtree. */
  furthest: string
}

type Tree<Member> = Node<Member> | null

export class RangeIndex<Member> {
  readonly #byKey = new Map<string, Set<Member>>()
  #root: Tree<Member> = null
  #serial = 0

  /**
   * Registers a new subscriber for the given keys and ranges. Returns an unsubscribe function,
   * which must not be called twice.
   */
  add(member: Member, keys: readonly string[], ranges: readonly Range[]): () => void {
    for (const key of keys) this.#byKey.set(key, (this.#byKey.get(key) ?? new Set()).add(member))
    const nodes = ranges.map(({ from, to }) => {
      const serial = this.#serial++
      const priority = scramble(serial)
      const node = { from, to, member, serial, priority, left: null, right: null, furthest: to }
      const [before, after] = split(this.#root, node)
      this.#root = join(join(before, node), after)
      return node
    })
    return () => {
      for (const key of keys) {
        const members = this.#byKey.get(key)
        if (members?.delete(member) && members.size === 0) this.#byKey.delete(key)
      }
      for (const node of nodes) this.#root = join(...split(this.#root, node))
    }
  }

  /** Returns the subscribers whose keys or ranges contain `key`. */
  find(key: string): Set<Member> {
    const found = new Set(this.#byKey.get(key))
    const visit = (node: Tree<Member>): void => {
      if (node === null || compareKeys(node.furthest, key) <= 0) return
      visit(node.left)
      if (compareKeys(key, node.from) < 0) return
      if (compareKeys(key, node.to) < 0) found.add(node.member)
      visit(node.right)
    }
    visit(this.#root)
    return found
  }
}

/** Splits a tree into the nodes before and after the pivot. */
function split<Member>(node: Tree<Member>, pivot: Node<Member>): [Tree<Member>, Tree<Member>] {
  if (node === null) return [null, null]
  if (node === pivot) return [node.left, node.right]
  const isBefore = (compareKeys(node.from, pivot.from) || node.serial - pivot.serial) < 0
  const [before, after] = split(isBefore ? node.right : node.left, pivot)
  return isBefore ? [link(node, node.left, before), after] : [before, link(node, after, node.right)]
}

function join<Member>(before: Tree<Member>, after: Tree<Member>): Tree<Member> {
  if (before === null || after === null) return before ?? after
  return before.priority > after.priority
    ? link(before, before.left, join(before.right, after))
    : link(after, join(before, after.left), after.right)
}

function link<Member>(node: Node<Member>, left: Tree<Member>, right: Tree<Member>): Node<Member> {
  node.left = left
  node.right = right
  node.furthest = node.to
  for (const child of [left, right])
    if (child !== null && compareKeys(child.furthest, node.furthest) > 0)
      node.furthest = child.furthest
  return node
}

/**
 * Hashes a node's serial number to get its treap priority. A hash balances the tree like a random
 * number would, but is deterministic.
 */
function scramble(serial: number): number {
  const mixed = Math.imul(serial, 0x9e3779b1)
  return Math.imul(mixed ^ (mixed >>> 15), 0x9e3779b1)
}
