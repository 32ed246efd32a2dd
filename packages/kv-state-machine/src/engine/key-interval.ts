/**
 * The key range [key, rangeEnd). An empty `rangeEnd` selects only `key`, and a single zero byte
 * selects all keys >= `key`. Otherwise, the range is empty if `rangeEnd` <= `key`.
 */
export interface KeyInterval {
  readonly key: Uint8Array
  readonly rangeEnd: Uint8Array
}
