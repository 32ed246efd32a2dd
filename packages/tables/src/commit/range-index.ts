/** An interval tree for finding the subscribers whose keys or ranges contain a given key. */
import { compareKeys, type Range } from '../format/keys.ts'

/**
 * A node of a treap (a randomised binary search tree). Nodes are sorted by range start, with ties
 * broken by insertion order.
 */
interface Node<Subscriber> extends Range {
  readonly subscriber: Subscriber
  readonly serial: number
  readonly priority: number
  left: Tree<Subscriber>
  right: Tree<Subscriber>
  /** The largest upper bound of any range in this subtree. */
  maxEnd: string
}

type Tree<Subscriber> = Node<Subscriber> | null

export class RangeIndex<Subscriber> {
  readonly #byKey = new Map<string, Set<Subscriber>>()
  #root: Tree<Subscriber> = null
  #serial = 0

  /**
   * Registers a new subscriber for the given keys and ranges. Returns an unsubscribe function,
   * which must not be called twice.
   */
  add(subscriber: Subscriber, keys: readonly string[], ranges: readonly Range[]): () => void {
    for (const key of keys)
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Set()).add(subscriber))
    const nodes = ranges.map(({ from, to }) => {
      const serial = this.#serial++
      const priority = scramble(serial)
      const node = { from, to, subscriber, serial, priority, left: null, right: null, maxEnd: to }
      const [before, after] = split(this.#root, node)
      this.#root = join(join(before, node), after)
      return node
    })
    return () => {
      for (const key of keys) {
        const subscribers = this.#byKey.get(key)
        if (subscribers?.delete(subscriber) && subscribers.size === 0) this.#byKey.delete(key)
      }
      for (const node of nodes) this.#root = join(...split(this.#root, node))
    }
  }

  /** Returns the subscribers whose keys or ranges contain `key`. */
  find(key: string): Set<Subscriber> {
    const found = new Set(this.#byKey.get(key))
    const visit = (node: Tree<Subscriber>): void => {
      if (node === null || compareKeys(node.maxEnd, key) <= 0) return
      visit(node.left)
      if (compareKeys(key, node.from) < 0) return
      if (compareKeys(key, node.to) < 0) found.add(node.subscriber)
      visit(node.right)
    }
    visit(this.#root)
    return found
  }
}

/** Splits a tree into the nodes before and after the pivot. */
function split<Subscriber>(
  node: Tree<Subscriber>,
  pivot: Node<Subscriber>,
): [Tree<Subscriber>, Tree<Subscriber>] {
  if (node === null) return [null, null]
  if (node === pivot) return [node.left, node.right]
  const isBefore = (compareKeys(node.from, pivot.from) || node.serial - pivot.serial) < 0
  const [before, after] = split(isBefore ? node.right : node.left, pivot)
  return isBefore ? [link(node, node.left, before), after] : [before, link(node, after, node.right)]
}

function join<Subscriber>(before: Tree<Subscriber>, after: Tree<Subscriber>): Tree<Subscriber> {
  if (before === null || after === null) return before ?? after
  return before.priority > after.priority
    ? link(before, before.left, join(before.right, after))
    : link(after, join(before, after.left), after.right)
}

function link<Subscriber>(
  node: Node<Subscriber>,
  left: Tree<Subscriber>,
  right: Tree<Subscriber>,
): Node<Subscriber> {
  node.left = left
  node.right = right
  node.maxEnd = node.to
  for (const child of [left, right])
    if (child !== null && compareKeys(child.maxEnd, node.maxEnd) > 0) node.maxEnd = child.maxEnd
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
