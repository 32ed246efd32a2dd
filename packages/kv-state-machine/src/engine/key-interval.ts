/**
 * The keys from `key` (inclusive) to `rangeEnd` (exclusive). An empty `rangeEnd` means the one key;
 * a single zero byte means every key from `key` on. An end at or before `key` selects nothing.
 */
export interface KeyInterval {
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
}
