import { isUtf8 } from 'node:buffer'
import { inspect } from 'node:util'
import { toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import type { KeyValue } from '@coracle/etcd-protocol/wire'
import { printableBytes } from '../printable.ts'

/**
 * A key-value pair. The caller owns the byte arrays, and their `toString()` decodes UTF-8.
 *
 * The JSON form contains `keyText` and `text`, or base64 `key` and `value` for invalid UTF-8. The
 * lease id is serialized as a decimal string.
 */
export interface Pair {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** The key decoded as UTF-8. */
  readonly keyText: string
  /** The value decoded as UTF-8. */
  readonly text: string
  readonly createRevision: number
  readonly modRevision: number
  /** The number of puts since the key was created. */
  readonly version: number
  /** The id of the attached lease, or 0n if there is none. */
  readonly lease: bigint
  /** Parses the value as JSON. On failure, throws a SyntaxError that includes the key. */
  json(): unknown
}

export function pairOf(kv: Partial<KeyValue>): Pair {
  return new StoredPair(kv)
}

/** A key keeps its leading U+FEFF, so that `keyText` names the same key. */
const DECODERS = { key: new TextDecoder('utf-8', { ignoreBOM: true }), value: new TextDecoder() }

/** A lazy getter, defined as an own property so that object spread copies the value. */
function textOf(field: 'key' | 'value'): PropertyDescriptor {
  return {
    enumerable: true,
    get(this: Pair) {
      return DECODERS[field].decode(this[field])
    },
  }
}

const KEY_TEXT = textOf('key')
const TEXT = textOf('value')

class StoredPair implements Pair {
  readonly key: Uint8Array
  readonly value: Uint8Array
  declare readonly keyText: string
  declare readonly text: string
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: bigint

  constructor(kv: Partial<KeyValue>) {
    // Copy the bytes, because a view would retain the entire response buffer.
    this.key = printableBytes(kv.key ?? [])
    this.value = printableBytes(kv.value ?? [])
    this.createRevision = toSafeInteger(kv.create_revision)
    this.modRevision = toSafeInteger(kv.mod_revision)
    this.version = toSafeInteger(kv.version)
    this.lease = toBigInt(kv.lease)
    Object.defineProperty(this, 'keyText', KEY_TEXT)
    Object.defineProperty(this, 'text', TEXT)
  }

  json(): unknown {
    try {
      return JSON.parse(this.text)
    } catch (cause) {
      throw new SyntaxError(`the value of ${JSON.stringify(this.keyText)} is not valid JSON`, {
        cause,
      })
    }
  }

  toJSON(): object {
    const { createRevision, modRevision, version, lease } = this
    const [key, value] = [Buffer.from(this.key), Buffer.from(this.value)]
    return {
      ...(isUtf8(key) ? { keyText: key.toString() } : { key: key.toString('base64') }),
      ...(isUtf8(value) ? { text: value.toString() } : { value: value.toString('base64') }),
      createRevision,
      modRevision,
      version,
      lease: String(lease),
    }
  }

  /** Makes `console.log` print strings instead of byte arrays and `[Getter]`. */
  [inspect.custom](): Partial<Pair> {
    const { key, value, createRevision, modRevision, version, lease } = this
    return {
      ...(isUtf8(key) ? { keyText: this.keyText } : { key }),
      ...(isUtf8(value) ? { text: this.text } : { value }),
      createRevision,
      modRevision,
      version,
      lease,
    }
  }
}
