import type { Environment, NodeId, Storage } from '@coracle/raft-core'

export interface Identity {
  readonly id: NodeId
  /** The member has never voted, and has no entry. */
  readonly isEmpty: boolean
  /** The storage for `startNode`, which expects to be the first to load it. */
  readonly storage: Storage
}

/**
 * Loads the id of a member from its storage. An empty storage gets a random one: so a member that
 * lost its disk is a new member, never a voter that forgot its votes and entries (thesis 3.8).
 */
export async function loadIdentity(storage: Storage, environment: Environment): Promise<Identity> {
  const stored = await storage.load()
  const isEmpty = stored.hardState.term === 0 && stored.lastIndex === 0 && stored.snapshot === null
  if (stored.owner === undefined || (stored.owner === null && !isEmpty))
    throw new TypeError('the storage does not record its owner, which holds the id of the member')
  const owner = stored.owner ?? { node: randomId(environment), cluster: null }
  // Durable before a peer learns it: the founding membership may list it as a voter.
  if (stored.owner === null)
    await storage.append({ reset: null, entries: [], hardState: null, owner })
  return {
    id: owner.node,
    isEmpty,
    storage: {
      load: async () => ({ ...stored, owner }),
      append: storage.append.bind(storage),
      entries: storage.entries.bind(storage),
      compact: storage.compact.bind(storage),
      writeSnapshot: storage.writeSnapshot.bind(storage),
      dropUnfinished: storage.dropUnfinished.bind(storage),
      readSnapshot: storage.readSnapshot.bind(storage),
      [Symbol.asyncDispose]: () => storage[Symbol.asyncDispose](),
    },
  }
}

/** 16 hexadecimal digits from 1 to f, which is also a valid member id of etcd. */
function randomId(environment: Environment): NodeId {
  const digit = (): string => (1 + Math.floor(environment.random() * 15)).toString(16)
  return Array.from({ length: 16 }, digit).join('')
}
