import { PAGE_BYTES } from '../sizes.ts'
import type { Key } from '../key.ts'
import type { Ref } from '../ref.ts'
import { type Newest, Page } from './page.ts'

/** The maximum number of children of an inner node. */
const CAPACITY = 64

const ALL_KEYS = { from: '', to: null }

/**
 * An ownership token for copy-on-write. The tree modifies a node in place if the node has the
 * tree's current token, and copies the node otherwise.
 */
type Owner = object

interface Inner {
  readonly owner: Owner
  readonly children: TreeNode[]
  /**
   * Separator keys. All keys in `children[i]` are < `keys[i]`, and all keys in `children[i + 1]`
   * are >= `keys[i]`.
   */
  readonly keys: Key[]
  /** The number of live keys in the subtree. */
  live: number
  /** A lower bound on the references of the subtree's tombstones. Only compaction reads it. */
  oldestTombstone: Ref
}

type TreeNode = Page | Inner

type Successor = (previous: Newest | null) => Newest

/** The root node of an immutable snapshot of the tree. */
export type Root = TreeNode

/**
 * A copy-on-write B+tree that maps keys to their latest versions. Nodes are modified in place
 * unless they are shared with a view created by {@link freeze}. Each node stores its subtree's live
 * key count, so range counts take logarithmic time.
 */
export class Tree {
  #owner: Owner = {}
  #root: TreeNode = new Page(this.#owner)
  /** The separator key produced by the most recent node split. */
  #separator: Key = ''
  #entries = 0

  get root(): Root {
    return this.#root
  }

  /** The number of index entries, including tombstones. */
  get entries(): number {
    return this.#entries
  }

  get live(): number {
    return this.#root.live
  }

  /**
   * Appends a non-empty page during a bulk load. Pages must be appended in key order, before any
   * call to {@link freeze}.
   */
  append(read: (owner: Owner) => Page): void {
    const page = read(this.#owner)
    if (this.#entries === 0) this.#root = page
    else this.#replaceRoot(this.#root, this.#appendBelow(this.#root, page))
    this.#entries += page.count
  }

  /** Returns an immutable view of the current tree. */
  freeze(): Root {
    this.#owner = {}
    return this.#root
  }

  get(key: Key): Newest | null {
    return findNewest(this.#root, key)
  }

  /**
   * Inserts or updates `key`. `next` computes the new version from the previous version, if any.
   */
  set(key: Key, next: Successor): void {
    const root = this.#own(this.#root)
    this.#replaceRoot(root, this.#setBelow(root, key, next))
  }

  /** Removes `key` if it exists. */
  remove(key: Key): void {
    if (this.get(key) === null) return
    const root = this.#own(this.#root)
    this.#removeBelow(root, key)
    this.#entries -= 1
    this.#root = root.children !== null && root.children.length === 1 ? childAt(root, 0) : root
  }

  /**
   * Removes about `limit` tombstones that are older than `before`, and returns their keys. Subtrees
   * without such tombstones are skipped.
   */
  purge(before: Ref, limit: number): Key[] {
    const keys: Key[] = []
    let pages = 0
    const collect = (node: TreeNode): void => {
      if (node.oldestTombstone >= before || pages + keys.length >= limit) return
      if (node.children === null) {
        pages += 1
        keys.push(...node.takeTombstones(before))
      } else {
        for (const child of node.children) collect(child)
        node.oldestTombstone = findOldestTombstone(node.children)
      }
    }
    collect(this.#root)
    for (const key of keys) this.remove(key)
    return keys
  }

  #replaceRoot(root: TreeNode, sibling: TreeNode | null): void {
    this.#root = sibling === null ? root : inner(this.#owner, [this.#separator], [root, sibling])
  }

  /**
   * Appends a page to a subtree. Returns a new right sibling if `node` had no space for the page.
   */
  #appendBelow(node: TreeNode, page: Page): TreeNode | null {
    if (node.children === null) {
      this.#separator = page.separator()
      return page
    }
    const at = node.keys.length
    node.live += page.live
    node.oldestTombstone = Math.min(node.oldestTombstone, page.oldestTombstone)
    return this.#addSibling(node, at, this.#appendBelow(childAt(node, at), page))
  }

  /** Inserts or updates a key in a subtree. Returns the new right sibling if `node` was split. */
  #setBelow(node: TreeNode, key: Key, next: Successor): TreeNode | null {
    if (node.children === null) return this.#setInPage(node, key, next)
    const before = node.live
    const at = upperBound(node.keys, key)
    const child = this.#ownChild(node, at)
    const liveBefore = child.live
    const sibling = this.#setBelow(child, key, next)
    node.live = before + child.live + (sibling?.live ?? 0) - liveBefore
    node.oldestTombstone = Math.min(
      node.oldestTombstone,
      child.oldestTombstone,
      sibling?.oldestTombstone ?? Infinity,
    )
    return this.#addSibling(node, at, sibling)
  }

  /**
   * Adds `sibling` to `node` after the child at index `at` was split. If `node` overflows, it is
   * split as well and its new right half is returned.
   */
  #addSibling(node: Inner, at: number, sibling: TreeNode | null): Inner | null {
    if (sibling === null) return null
    node.keys.splice(at, 0, this.#separator)
    node.children.splice(at + 1, 0, sibling)
    return node.children.length > CAPACITY ? this.#splitInner(node, at + 1) : null
  }

  /**
   * Inserts or updates a key in a leaf page, splitting the page if it overflows. Pages normally
   * split in half. If the key was added at the end, only that key moves to the new page, so that
   * sequential inserts produce full pages.
   */
  #setInPage(page: Page, key: Key, next: Successor): Page | null {
    const slot = page.find(key)
    if (slot >= 0) {
      page.update(slot, next(page.newest(slot)))
      return null
    }
    this.#entries += 1
    page.insert(~slot, key, next(null))
    if (page.usedBytes <= PAGE_BYTES || page.count === 1) return null
    const isLast = ~slot === page.count - 1
    const sibling = page.splitAt(isLast ? page.count - 1 : page.count >> 1)
    this.#separator = sibling.separator()
    return sibling
  }

  #splitInner(node: Inner, grewAt: number): Inner {
    const isLast = grewAt === node.children.length - 1
    const at = isLast ? node.children.length - 2 : node.children.length >> 1
    const [separator, ...keys] = node.keys.splice(at)
    this.#separator = separator as Key
    const sibling = inner(this.#owner, keys, node.children.splice(at + 1))
    node.live -= sibling.live
    return sibling
  }

  #removeBelow(node: TreeNode, key: Key): void {
    if (node.children === null) return node.remove(node.find(key))
    const at = upperBound(node.keys, key)
    const child = this.#ownChild(node, at)
    const before = child.live
    this.#removeBelow(child, key)
    node.live += child.live - before
    if (fill(child) < 1 / 4 && node.children.length > 1) this.#merge(node, at)
  }

  /** Merges an underfull child with a sibling if the result is at most 75% full. */
  #merge(node: Inner, at: number): void {
    const left = at === 0 ? 0 : at - 1
    const a = this.#ownChild(node, left)
    const b = childAt(node, left + 1)
    if (fill(a) + fill(b) > 3 / 4) return
    if (a.children === null) {
      if (b.children !== null) return
      a.absorb(b)
    } else {
      if (b.children === null) return
      a.keys.push(node.keys[left] ?? '', ...b.keys)
      a.children.push(...b.children)
      a.live += b.live
      a.oldestTombstone = Math.min(a.oldestTombstone, b.oldestTombstone)
    }
    node.keys.splice(left, 1)
    node.children.splice(left + 1, 1)
  }

  #ownChild(node: Inner, at: number): TreeNode {
    const child = childAt(node, at)
    const owned = this.#own(child)
    if (owned !== child) node.children[at] = owned
    return owned
  }

  #own(node: TreeNode): TreeNode {
    if (node.owner === this.#owner) return node
    if (node.children === null) return node.copyFor(this.#owner)
    const { keys, children, live, oldestTombstone } = node
    return {
      owner: this.#owner,
      children: children.slice(),
      keys: keys.slice(),
      live,
      oldestTombstone,
    }
  }
}

/**
 * Returns a key's latest version, which may be a tombstone, or null if the key is not in the index.
 */
export function findNewest(root: Root, key: Key): Newest | null {
  const page = findPage(root, key)
  const slot = page.find(key)
  return slot < 0 ? null : page.newest(slot)
}

/**
 * Visits the entries with keys in [from, to), in order, until `visit` returns false. Returns false
 * if the scan stopped early.
 */
export function scan(
  node: Root,
  bounds: { readonly from: Key; readonly to: Key | null },
  visit: (page: Page, slot: number) => boolean,
): boolean {
  return scanPages(node, bounds, (page, from, to) => {
    for (let slot = from; slot < to; slot++) if (!visit(page, slot)) return false
    return true
  })
}

/**
 * Like {@link scan}, but calls `visit` once per page, passing the start and end positions of the
 * matching entries. Pages without matches are skipped. If `descending` is true, pages are visited
 * in reverse order.
 */
export function scanPages(
  node: Root,
  bounds: { readonly from: Key; readonly to: Key | null },
  visit: (page: Page, from: number, to: number) => boolean,
  descending = false,
): boolean {
  const { from, to } = bounds
  if (node.children === null) {
    const start = from === '' ? 0 : slotFrom(node, from)
    const end = to === null ? node.count : slotFrom(node, to)
    return start >= end || visit(node, start, end)
  }
  const first = upperBound(node.keys, from)
  const last = to === null ? node.keys.length : lowerBound(node.keys, to)
  for (let step = 0; step <= last - first; step++) {
    const at = descending ? last - step : first + step
    const within = at === first || at === last ? bounds : ALL_KEYS
    if (!scanPages(childAt(node, at), within, visit, descending)) return false
  }
  return true
}

/** Iterates over non-empty pages in key order. */
export function* walkPages(node: Root): Generator<Page, void, undefined> {
  if (node.children !== null) for (const child of node.children) yield* walkPages(child)
  else if (node.count > 0) yield node
}

/** Counts the live keys that sort before `key`. */
export function rank(root: Root, key: Key): number {
  let node = root
  let before = 0
  while (node.children !== null) {
    const at = upperBound(node.keys, key)
    for (let i = 0; i < at; i++) before += childAt(node, i).live
    node = childAt(node, at)
  }
  return before + node.liveBetween(0, slotFrom(node, key))
}

/** Returns the leaf page that would contain `key`. */
export function findPage(root: Root, key: Key): Page {
  let node = root
  while (node.children !== null) node = childAt(node, upperBound(node.keys, key))
  return node
}

/** Returns the position of the page's first key that is >= `key`. */
function slotFrom(page: Page, key: Key): number {
  const slot = page.find(key)
  return slot < 0 ? ~slot : slot
}

function inner(owner: Owner, keys: Key[], children: TreeNode[]): Inner {
  let live = 0
  for (const child of children) live += child.live
  return { owner, children, keys, live, oldestTombstone: findOldestTombstone(children) }
}

function findOldestTombstone(nodes: readonly TreeNode[]): Ref {
  return nodes.reduce((oldest, node) => Math.min(oldest, node.oldestTombstone), Infinity)
}

/** Returns a node's fill factor, from 0 to 1. */
function fill(node: TreeNode): number {
  return node.children === null ? node.usedBytes / PAGE_BYTES : node.children.length / CAPACITY
}

function childAt(node: Inner, at: number): TreeNode {
  return node.children[at] as TreeNode
}

/** Returns the position of the first key that is >= `key`. */
function lowerBound(keys: readonly Key[], key: Key): number {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((keys[middle] as Key) < key) low = middle + 1
    else high = middle
  }
  return low
}

/** Returns the position of the first key that is > `key`. */
function upperBound(keys: readonly Key[], key: Key): number {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((keys[middle] as Key) <= key) low = middle + 1
    else high = middle
  }
  return low
}
