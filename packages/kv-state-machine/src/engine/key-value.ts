export interface KeyValue {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** The revision at which the key was last created. */
  readonly createRevision: number
  /** The revision at which the key was last modified. */
  readonly modRevision: number
  /** The key's version, which starts at 1 and increments with each put. */
  readonly version: number
  /** The id of the attached lease, or 0n if there is none. */
  readonly lease: bigint
}
