/** `coracle lease`. */
import { type Int64, toBigInt } from '@coracle/etcd-protocol'
import { leaseNotFound } from '@coracle/etcd-protocol/errors'
import type { LeaseTimeToLiveResponse, ResponseHeader } from '@coracle/etcd-protocol/wire'
import { goQuoted } from '../base/text/escapes.ts'
import { hexId } from '../base/text/ids.ts'
import type { ClientCommand, CommandGroup, Context } from './client-command.ts'
import { isEtcdError } from './failure.ts'
import { toggle } from './flags.ts'
import { fieldLines, formatJson, joinBytes, type Style } from './formats.ts'
import { parseId, parseInteger } from './operands.ts'
import { print } from './output.ts'
import { renewals } from './renewals.ts'
import { formatResponse, respond, type FormattedResponse } from './respond.ts'

const grant: ClientCommand = {
  operands: '<ttl>',
  description: 'Grants a lease with the given TTL in seconds.',
  formats: ['json', 'fields'],
  run(context) {
    const request = { TTL: parseInteger('TTL', context.operands[0]) }
    return respond(context, 'etcdserverpb.Lease/LeaseGrant', request, ({ header, ID, TTL }) => ({
      simple: [`lease ${formatId(ID)} granted with TTL(${toBigInt(TTL)}s)`],
      fields: fieldLines({ ID: idField(ID, context.flags), TTL: toBigInt(TTL) }),
      json: flatJson(header, `"ID":${toBigInt(ID)},"TTL":${toBigInt(TTL)},"Error":""`),
    }))
  },
}

const revoke: ClientCommand = {
  operands: '<id>',
  description: 'Revokes a lease and deletes its keys.',
  formats: ['json', 'fields'],
  run(context) {
    const ID = parseId('lease', context.operands[0])
    const done = `lease ${formatId(ID)} revoked`
    return respond(context, 'etcdserverpb.Lease/LeaseRevoke', { ID }, done)
  },
}

const timetolive: ClientCommand<{ readonly keys?: boolean }> = {
  operands: '<id>',
  description: 'Prints the remaining TTL of a lease in seconds.',
  formats: ['json', 'fields'],
  options: [toggle('keys', 'list the attached keys')],
  run(context) {
    const request = { ID: parseId('lease', context.operands[0]), keys: context.flags.keys ?? false }
    return respond(context, 'etcdserverpb.Lease/LeaseTimeToLive', request, (response) =>
      formatTimeToLive(response, context.flags),
    )
  },
}

const list: ClientCommand = {
  description: 'Prints the IDs of all leases.',
  formats: ['json', 'fields'],
  run: (context) =>
    respond(context, 'etcdserverpb.Lease/LeaseLeases', {}, ({ header, leases }) => ({
      simple: [`found ${leases.length} leases`, ...leases.map(({ ID }) => formatId(ID))],
      fields: leases.flatMap(({ ID }) => fieldLines({ ID: idField(ID, context.flags) })),
      json: flatJson(
        header,
        `"leases":[${leases.map(({ ID }) => `{"id":${toBigInt(ID)}}`).join()}]`,
      ),
    })),
}

const keepAlive: ClientCommand<{ readonly once?: boolean }> = {
  operands: '<id>',
  description: 'Renews a lease every TTL/3 until Ctrl-C, or until the lease expires or is revoked.',
  formats: ['json', 'fields'],
  options: [toggle('once', 'renew the lease once and exit')],
  async run(context) {
    const { etcd, flags, operands } = context
    const ID = parseId('lease', operands[0])
    try {
      for await (const ttl of renewals(etcd, toBigInt(ID))) {
        await printRenewal(context, ID, ttl)
        if (flags.once) return
      }
    } catch (error) {
      if (flags.once || !isEtcdError(error, leaseNotFound)) throw error
      if (flags.writeOut === 'simple') await print([`lease ${formatId(ID)} expired or revoked.`])
    }
  },
}

export const lease: CommandGroup = {
  commands: { grant, revoke, timetolive, list, 'keep-alive': keepAlive },
}

async function printRenewal(
  { etcd, flags }: Context<object>,
  ID: Int64,
  ttl: number,
): Promise<void> {
  const simple = [`lease ${formatId(ID)} keepalived with TTL(${ttl})`]
  if (flags.writeOut === 'simple') return print(simple)
  // `leases.renew` does not return the response header, so fetch it separately.
  const { header } = await etcd.raw.call('etcdserverpb.Lease/LeaseTimeToLive', { ID })
  const formatted = {
    simple,
    fields: fieldLines({ ID: idField(ID, flags), TTL: String(ttl) }),
    json: flatJson(header, `"ID":${toBigInt(ID)},"TTL":${ttl}`),
  }
  return print(formatResponse('etcdserverpb.LeaseKeepAliveResponse', { header }, formatted, flags))
}

function formatTimeToLive(
  { header, ID, TTL, grantedTTL, keys }: LeaseTimeToLiveResponse,
  style: Style & { readonly keys?: boolean },
): FormattedResponse {
  const [left, granted] = [toBigInt(TTL), toBigInt(grantedTTL)]
  const spaced = keys.flatMap((key) => [' ', key]).slice(1)
  const state =
    left === -1n && granted === 0n
      ? ['already expired']
      : [
          `granted with TTL(${granted}s), remaining(${left}s)`,
          ...(style.keys ? [', attached keys([', ...spaced, '])'] : []),
        ]
  const encoded = keys.length === 0 ? null : keys.map((key) => Buffer.from(key).toString('base64'))
  return {
    simple: [joinBytes([`lease ${formatId(ID)} `, ...state])],
    fields: [
      ...fieldLines({ ID: idField(ID, style), TTL: left, GrantedTTL: granted }),
      ...keys.flatMap((key) => fieldLines({ Key: goQuoted(key) })),
    ],
    json: flatJson(
      header,
      `"id":${toBigInt(ID)},"ttl":${left},"granted-ttl":${granted},"keys":${JSON.stringify(encoded)}`,
    ),
  }
}

/** Inlines the header fields, as etcdctl does in its JSON output for leases. */
function flatJson(header: ResponseHeader | null, members: string): string {
  const ofHeader = formatJson('etcdserverpb.ResponseHeader', header ?? {}).slice(1, -1)
  return `{${ofHeader}${ofHeader === '' ? '' : ','}${members}}`
}

function formatId(id: Int64): string {
  return hexId(id).padStart(16, '0')
}

function idField(id: Int64, { hex }: Style): string | bigint {
  return hex ? formatId(id) : toBigInt(id)
}
