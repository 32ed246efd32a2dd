/** `coracle put`. */
import { buffer } from 'node:stream/consumers'
import type { Bytes } from '@coracle/etcd-client'
import type { Init } from '@coracle/etcd-protocol'
import type { PutRequest, PutResponse } from '@coracle/etcd-protocol/wire'
import { Option } from 'commander'
import { UsageError } from '../base/arguments/usage.ts'
import type { ClientCommand } from './client-command.ts'
import { toggle } from './flags.ts'
import { headerFields, formatJson, pairFields, pairLines, type Style } from './formats.ts'
import { parseId } from './operands.ts'
import { print, warn } from './output.ts'

interface Flags {
  readonly lease?: string
  readonly prevKv?: boolean
  readonly ignoreValue?: boolean
  readonly ignoreLease?: boolean
}

export const put: ClientCommand<Flags> = {
  operands: '<key> [value]',
  description:
    'Sets a key. Reads the value from standard input if omitted. Use -- before a key or value that starts with a dash.',
  formats: ['json', 'fields'],
  options: [
    new Option('--lease <id>', 'hexadecimal ID of the lease to attach'),
    toggle('prev-kv', 'print the previous key-value pair'),
    toggle('ignore-value', 'keep the current value'),
    toggle('ignore-lease', 'keep the current lease'),
  ],
  async run({ etcd, flags, operands }) {
    const needsInput = operands.length === 1 && !flags.ignoreValue
    const request = toPutRequest(needsInput ? [...operands, await readValue()] : operands, flags)
    await print(formatPut(await etcd.raw.call('etcdserverpb.KV/Put', request), flags))
  },
}

export function toPutRequest([key = '', value]: readonly Bytes[], flags: Flags): Init<PutRequest> {
  const { lease = '0', prevKv = false, ignoreValue = false, ignoreLease = false } = flags
  if (value === undefined && !ignoreValue) throw new UsageError('put needs a value')
  return {
    key: Buffer.from(key),
    lease: parseId('lease', lease),
    value: Buffer.from(value ?? ''),
    prev_kv: prevKv,
    ignore_value: ignoreValue,
    ignore_lease: ignoreLease,
  }
}

async function readValue(): Promise<Uint8Array> {
  if (process.stdin.isTTY) warn('type the value, then Ctrl-D')
  const value = await buffer(process.stdin)
  // Reject empty input. In `cmd | coracle put key`, a failure of `cmd` would otherwise erase the
  // value.
  if (value.length === 0)
    throw new UsageError('put needs a value, as an argument or on standard input')
  return value
}

export function formatPut(response: PutResponse, style: Style): readonly Bytes[] {
  const { header, prev_kv: previous } = response
  if (style.writeOut === 'json') return [formatJson('etcdserverpb.PutResponse', response)]
  if (style.writeOut === 'simple') return ['OK', ...(previous ? pairLines(previous, style) : [])]
  return [...headerFields(header, style), ...(previous ? pairFields(previous, style, 'Prev') : [])]
}
