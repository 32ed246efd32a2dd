/** `coracle del`. */
import { setTimeout } from 'node:timers/promises'
import type { Bytes } from '@coracle/etcd-client'
import { intervalOf } from '@coracle/etcd-client/internal'
import { type Init, toBigInt } from '@coracle/etcd-protocol'
import type { DeleteRangeRequest, DeleteRangeResponse } from '@coracle/etcd-protocol/wire'
import { goQuoted } from '../base/text/escapes.ts'
import type { ClientCommand } from './client-command.ts'
import { toggle } from './flags.ts'
import {
  fieldLines,
  headerFields,
  formatJson,
  pairFields,
  pairLines,
  type Style,
} from './formats.ts'
import { parseKeys, type RangeFlags } from './operands.ts'
import { print, warn } from './output.ts'

interface Flags extends RangeFlags {
  readonly prevKv?: boolean
  readonly range?: boolean
}

/**
 * How long to wait before deleting a range, so that the user can cancel. Users may expect `del a b`
 * to delete only two keys.
 */
const WARNING_SECONDS = 2

export const del: ClientCommand<Flags> = {
  operands: '<key> [range_end]',
  description:
    'Deletes a key or the range [key, range_end), and prints the number of keys deleted.',
  formats: ['json', 'fields'],
  options: [
    toggle('prefix', 'delete all keys with this prefix'),
    toggle('from-key', 'delete all keys greater than or equal to the key'),
    toggle('prev-kv', 'print the deleted key-value pairs'),
    toggle('range', 'delete up to range_end without a warning'),
  ],
  async run({ etcd, flags, operands }) {
    const request = await prepareDeletion(operands, flags)
    await print(formatDeletion(await etcd.raw.call('etcdserverpb.KV/DeleteRange', request), flags))
  },
}

/**
 * Builds the delete request. Warns and pauses first, so that the user can cancel an unintended
 * range delete.
 */
export async function prepareDeletion(
  operands: readonly Bytes[],
  flags: Flags,
): Promise<Init<DeleteRangeRequest>> {
  const request = { ...intervalOf(parseKeys(operands, flags)), prev_kv: flags.prevKv ?? false }
  if (operands.length > 1 && !flags.range) {
    const range = operands.map(goQuoted).join(' up to ')
    warn(
      `deleting all keys from ${range} in ${WARNING_SECONDS} s. Ctrl-C cancels; --range does not wait`,
    )
    await setTimeout(WARNING_SECONDS * 1_000)
  }
  return request
}

export function* formatDeletion(response: DeleteRangeResponse, style: Style): Iterable<Bytes> {
  const deleted = toBigInt(response.deleted)
  if (style.writeOut === 'json') {
    yield formatJson('etcdserverpb.DeleteRangeResponse', response)
  } else if (style.writeOut === 'fields') {
    yield* headerFields(response.header, style)
    yield* fieldLines({ Deleted: deleted })
    for (const pair of response.prev_kvs) yield* pairFields(pair, style, 'Prev')
  } else {
    yield String(deleted)
    for (const pair of response.prev_kvs) yield* pairLines(pair, style)
  }
}
