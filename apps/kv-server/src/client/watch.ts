/** `coracle watch`. */
import type { Bytes, Pair, WatchBatch, WatchedEvent } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import { Event_EventType, type KeyValue } from '@coracle/etcd-protocol/wire'
import { UsageError } from '../base/arguments/usage.ts'
import { goQuoted } from '../base/text/escapes.ts'
import { startChild } from './child.ts'
import type { ClientCommand } from './client-command.ts'
import { toggle, integerOption } from './flags.ts'
import { formatJson, pairLines, type Style } from './formats.ts'
import { parseKeys, type RangeFlags } from './operands.ts'
import { print } from './output.ts'

interface Flags extends RangeFlags {
  readonly rev?: number
  readonly prevKv?: boolean
  readonly progressNotify?: boolean
}

export const watch: ClientCommand<Flags> = {
  operands: '[key] [range_end] [program...]',
  description: `Watches keys until Ctrl-C, reconnecting automatically. A program given after -- runs for each event, with
ETCD_WATCH_EVENT_TYPE, ETCD_WATCH_KEY, ETCD_WATCH_VALUE and ETCD_WATCH_REVISION set.`,
  formats: ['json'],
  options: [
    toggle('prefix', 'watch all keys with this prefix'),
    integerOption('rev', 'start revision'),
    toggle('prev-kv', 'also print the previous key-value pair'),
    toggle(
      'progress-notify',
      'print the current revision at startup and when unwatched keys change',
    ),
  ],
  async run({ etcd, flags, operands, afterDashes: program }) {
    const keys = parseKeys(chooseRange(operands.slice(0, operands.length - program.length)), flags)
    const options = { startRevision: flags.rev, previous: flags.prevKv }
    for await (const batch of etcd.watchBatches(keys, options)) {
      if (batch.events.length > 0 || flags.progressNotify)
        await print(flags.writeOut === 'json' ? [jsonLine(batch)] : simpleLines(batch, flags))
      if (program.length > 0) for (const event of batch.events) await runFor(event, program)
    }
  },
}

function chooseRange(given: readonly string[]): readonly string[] {
  if (given.length > 2) throw new UsageError('watch takes one or two keys; put -- before a program')
  if (given.length > 0) return given
  const { ETCDCTL_WATCH_KEY: key, ETCDCTL_WATCH_RANGE_END: end } = process.env
  if (!key) throw new UsageError("missing required argument 'key'")
  return end ? [key, end] : [key]
}

async function runFor({ type, pair }: WatchedEvent, program: readonly string[]): Promise<void> {
  // Values are quoted for compatibility with etcdctl.
  const variables = {
    ETCD_WATCH_EVENT_TYPE: goQuoted(type.toUpperCase()),
    ETCD_WATCH_KEY: goQuoted(pair.key),
    ETCD_WATCH_VALUE: goQuoted(pair.value),
    ETCD_WATCH_REVISION: String(pair.modRevision),
  }
  const exit = startChild(program, { variables }).then((child) => child.exit)
  const failure = await exit.then(
    ({ code }) => (code === 0 ? null : `${program[0]} exited with ${code}`),
    ({ message }: Error) => message,
  )
  if (failure !== null)
    throw new Error(`${failure}; --rev=${pair.modRevision} resumes at its event`)
}

function* simpleLines({ events, revision }: WatchBatch, style: Style): Iterable<Bytes> {
  if (events.length === 0) yield `progress notify: ${revision}`
  for (const { type, pair, previous } of events) {
    yield type.toUpperCase()
    if (previous !== null) yield* pairLines(previous, style)
    yield* pairLines(pair, style)
  }
}

function jsonLine({ events, revision }: WatchBatch): string {
  const texts = events.map(({ type, pair, previous }) =>
    formatJson('mvccpb.Event', {
      type: type === 'put' ? Event_EventType.PUT : Event_EventType.DELETE,
      kv: toKeyValue(pair),
      prev_kv: previous && toKeyValue(previous),
    }),
  )
  return `{"Header":{"revision":${revision}},"Events":[${texts.join(',')}],"CompactRevision":0,"Canceled":false,"Created":false,"CancelReason":""}`
}

function toKeyValue({ key, value, version, createRevision, modRevision, lease }: Pair): KeyValue {
  return {
    key,
    value,
    version,
    create_revision: createRevision,
    mod_revision: modRevision,
    lease: fromBigInt(lease),
  }
}
