/** `coracle get`. */
import type { Bytes } from '@coracle/etcd-client'
import { intervalOf } from '@coracle/etcd-client/internal'
import { type Init, toBigInt } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import type { ClientCommand, Context } from './client-command.ts'
import { consistency, named, toggle, integerOption } from './flags.ts'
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
  description: 'Gets a key or the range [key, range_end).',
  formats: ['json', 'fields'],
  options: [
    toggle('prefix', 'get all keys with this prefix'),
    toggle('from-key', 'get all keys greater than or equal to the key'),
    integerOption('rev', 'read at this revision'),
    integerOption('limit', 'maximum number of keys'),
    named('sort-by', 'sort field', { KEY, VERSION, CREATE, MODIFY: MOD, VALUE }),
    named('order', 'sort order', { ASCEND, DESCEND }),
    toggle('keys-only', 'omit values'),
    toggle('count-only', 'print only the number of keys'),
    toggle('print-value-only', 'print only values'),
    integerOption('min-create-rev', 'minimum create revision'),
    integerOption('max-create-rev', 'maximum create revision'),
    integerOption('min-mod-rev', 'minimum modification revision'),
    integerOption('max-mod-rev', 'maximum modification revision'),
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
