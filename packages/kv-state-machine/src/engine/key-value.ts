export interface KeyValue {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** The revision of the first put since the key was last deleted. */
  readonly createRevision: number
  /** The revision of the last change. */
  readonly modRevision: number
  /** The number of puts since creation: 1 when just created. */
  readonly version: number
  /** The attached lease, or 0n. */
  readonly lease: bigint
}
