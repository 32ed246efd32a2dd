/** A member in the process of its client, whose keys the packages on top of the client read without a request. */

/** A pair whose key and value are UTF-8. */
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

/** It answers only what is short and ordinary. For a result of null, make a request, which also tells of any error. */
export interface LocalMember {
  /** What the member has applied. Null if it serves only requests at present, as with authentication. */
  readonly revision: number | null
  /** Whether it knows, without asking another member, that it has applied every acknowledged write. */
  readonly isCurrent: boolean
  /** Resolves with whether it has applied every write that was acknowledged before. Never rejects. */
  catchUp(): Promise<boolean>
  /** One result for each key. */
  get(keys: readonly string[], revision: number): (TextPair | undefined)[] | null
  scan(range: TextRange, revision: number): TextPair[] | null
}

interface Reader {
  readonly txn: object
  readonly range: object
}

const LOCAL_MEMBER = Symbol.for('@coracle/etcd-client/local-member')

/** The hidden property of a client. A copy with other methods for reads, such as a spy, sees all reads. */
export function offerLocalMember({ txn, range }: Reader, find: () => LocalMember | null): object {
  return {
    [LOCAL_MEMBER]: (client: Reader) =>
      client.txn === txn && client.range === range ? find() : null,
  }
}

/** The member that serves the client at present, if it is in this process. */
export function findLocalMember(client: Reader): LocalMember | null {
  return Reflect.get(client, LOCAL_MEMBER)?.(client) ?? null
}
