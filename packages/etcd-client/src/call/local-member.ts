/** A fast path that lets dependent packages read from an in-process member without an RPC. */

/** A key-value pair decoded as UTF-8. */
export interface TextPair {
  readonly key: string
  readonly value: string
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly hasLease: boolean
}

export interface TextRange {
  readonly from: string
  readonly to: string
  readonly limit: number
  readonly reverse: boolean
}

/**
 * Serves only small, simple reads. On a null result, fall back to an RPC, which also reports any
 * error.
 */
export interface LocalMember {
  /**
   * The applied revision, or null if direct reads are unavailable, for example because
   * authentication is enabled.
   */
  readonly revision: number | null
  /** Whether local state alone proves that every acknowledged write has been applied. */
  readonly isCurrent: boolean
  /**
   * Read barrier. Resolves to true if all previously acknowledged writes have been applied. Never
   * rejects.
   */
  catchUp(): Promise<boolean>
  /** Returns one result per key. */
  get(keys: readonly string[], revision: number): (TextPair | undefined)[] | null
  scan(range: TextRange, revision: number): TextPair[] | null
  /** Like `scan`, but reads no values. */
  scanKeys?(range: TextRange, revision: number): readonly string[] | null
}

interface Reader {
  readonly txn: object
  readonly range: object
}

const LOCAL_MEMBER = Symbol.for('@coracle/etcd-client/local-member')

/**
 * Creates the hidden client property for the fast path. The fast path is disabled if a wrapper,
 * such as a spy, overrides the read methods.
 */
export function offerLocalMember({ txn, range }: Reader, find: () => LocalMember | null): object {
  return {
    [LOCAL_MEMBER]: (client: Reader) =>
      client.txn === txn && client.range === range ? find() : null,
  }
}

/** Returns the connected member if it runs in this process. */
export function findLocalMember(client: Reader): LocalMember | null {
  return Reflect.get(client, LOCAL_MEMBER)?.(client) ?? null
}
