/** `coracle get`. */
import { type Bytes, intervalOf } from '@coracle/etcd-client'
import { type Init, toBigInt } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import type { ClientCommand, Context } from './client-command.ts'
import { consistency, named, toggle, whole } from './flags.ts'
import {
  fieldLines,
  headerFields,
  formatJson,
  pairFields,
  pairLines,
  type Style,
} from './formats.ts'
import { parseKeys, type RangeFlags } from './operands.ts'
import { print } from './output.ts'

interface Flags extends RangeFlags {
  readonly consistency?: 'l' | 's'
  readonly rev?: number
  readonly limit?: number
  readonly order?: number
  readonly sortBy?: number
  readonly keysOnly?: boolean
  readonly countOnly?: boolean
  readonly minCreateRev?: number
  readonly maxCreateRev?: number
  readonly minModRev?: number
  readonly maxModRev?: number
}

const { NONE, ASCEND, DESCEND } = wire.RangeRequest_SortOrder
const { KEY, VERSION, CREATE, MOD, VALUE } = wire.RangeRequest_SortTarget

export const get: ClientCommand<Flags> = {
  operands: '<key> [range_end]',
  description: 'Prints a key and its value, or all from key up to, but without, range_end.',
  formats: ['json', 'fields'],
  options: [
    toggle('prefix', 'all keys that begin with the key'),
    toggle('from-key', 'the key and all after it'),
    whole('rev', 'read at this revision'),
    whole('limit', 'at most so many keys'),
    named('sort-by', 'what to sort by', { KEY, VERSION, CREATE, MODIFY: MOD, VALUE }),
    named('order', 'the direction', { ASCEND, DESCEND }),
    toggle('keys-only', 'leave the values empty'),
    toggle('count-only', 'print only the number of keys'),
    toggle('print-value-only', 'print no keys'),
    whole('min-create-rev', 'only keys created at this revision or later'),
    whole('max-create-rev', 'only keys created at this revision or earlier'),
    whole('min-mod-rev', 'only keys last changed at this revision or later'),
    whole('max-mod-rev', 'only keys last changed at this revision or earlier'),
    consistency(),
  ],
  async run({ etcd, flags, operands }) {
    const response = await etcd.raw.call('etcdserverpb.KV/Range', toRangeRequest(operands, flags))
    await print(formatRange(response, flags))
  },
}

export function toRangeRequest(operands: readonly Bytes[], flags: Flags): Init<wire.RangeRequest> {
  return {
    ...intervalOf(parseKeys(operands, flags)),
    revision: flags.rev ?? 0,
    limit: flags.limit ?? 0,
    sort_target: flags.sortBy ?? KEY,
    sort_order: flags.order ?? NONE,
    serializable: flags.consistency === 's',
    keys_only: flags.keysOnly ?? false,
    count_only: flags.countOnly ?? false,
    min_create_revision: flags.minCreateRev ?? 0,
    max_create_revision: flags.maxCreateRev ?? 0,
    min_mod_revision: flags.minModRev ?? 0,
    max_mod_revision: flags.maxModRev ?? 0,
  }
}

/** Fetches a key and prints it in the same format as `get`. */
export async function printKey({ etcd, flags }: Context<object>, key: string): Promise<void> {
  const response = await etcd.raw.call('etcdserverpb.KV/Range', toRangeRequest([key], {}))
  await print(formatRange(response, flags))
}

export function* formatRange(response: wire.RangeResponse, style: Style): Iterable<Bytes> {
  if (style.writeOut === 'json') {
    yield formatJson('etcdserverpb.RangeResponse', response)
  } else if (style.writeOut === 'fields') {
    yield* headerFields(response.header, style)
    for (const pair of response.kvs) yield* pairFields(pair, style)
    yield* fieldLines({ More: response.more, Count: toBigInt(response.count) })
  } else if (style.countOnly) {
    yield String(toBigInt(response.count))
  } else {
    for (const pair of response.kvs) yield* pairLines(pair, style)
  }
}
