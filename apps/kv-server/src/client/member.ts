/** `coracle member`. */
import { ClientError, Code } from '@coracle/etcd-client'
import { type Int64, toUnsigned } from '@coracle/etcd-protocol'
import type { Member, MemberAddResponse, MemberListResponse } from '@coracle/etcd-protocol/wire'
import { Option } from 'commander'
import { formatTable } from '../base/text/table.ts'
import { goQuoted } from '../base/text/escapes.ts'
import { hexId } from '../base/text/ids.ts'
import type { ClientCommand, CommandGroup } from './client-command.ts'
import { describeFailure } from './failure.ts'
import { consistency, toggle } from './flags.ts'
import { fieldLines, headerFields, formatJson, type Style } from './formats.ts'
import { parseId } from './operands.ts'
import { print } from './output.ts'

const TITLES = ['ID', 'STATUS', 'NAME', 'PEER ADDRS', 'CLIENT ADDRS', 'IS LEARNER']

const PEER_URLS = new Option(
  '--peer-urls <urls>',
  'comma-separated peer URLs of the member',
).makeOptionMandatory()

const list: ClientCommand<{ readonly consistency: 'l' | 's' }> = {
  description: "Lists each member's ID, status, name, peer URLs, client URLs and learner flag.",
  formats: ['json', 'fields', 'table'],
  options: [consistency()],
  isDiagnostic: (flags) => flags.consistency === 's',
  async run({ etcd, flags }) {
    const request = { linearizable: flags.consistency === 'l' }
    await print(listLines(await etcd.raw.call('etcdserverpb.Cluster/MemberList', request), flags))
  },
}

interface AddFlags {
  readonly peerUrls: string
  readonly learner?: boolean
  readonly autoPromote?: boolean
}

const add: ClientCommand<AddFlags> = {
  operands: '<name>',
  description: 'Adds a member and prints the environment variables needed to start it.',
  formats: ['json'],
  options: [
    PEER_URLS,
    toggle('learner', 'add as a non-voting learner'),
    toggle('auto-promote', 'add as a learner and promote automatically once caught up'),
  ],
  async run({ etcd, flags, operands: [name = ''] }) {
    const isLearner = flags.learner === true || flags.autoPromote === true
    const request = { peerURLs: flags.peerUrls.split(','), isLearner }
    const response = await (flags.autoPromote
      ? etcd.raw.call('coracle.Cluster/MemberAddWithPromotion', request).catch(adviseOnPromotion)
      : etcd.raw.call('etcdserverpb.Cluster/MemberAdd', request))
    if (flags.writeOut === 'json')
      return print([formatJson('etcdserverpb.MemberAddResponse', response, flags)])
    return print([
      changeLine(response.member?.ID, isLearner ? 'added as learner to' : 'added to', response),
      '',
      `ETCD_NAME=${goQuoted(name)}`,
      `ETCD_INITIAL_CLUSTER=${goQuoted(formatInitialCluster(response, name))}`,
      `ETCD_INITIAL_ADVERTISE_PEER_URLS=${goQuoted(flags.peerUrls)}`,
      'ETCD_INITIAL_CLUSTER_STATE="existing"',
    ])
  },
}

function adviseOnPromotion(error: unknown): never {
  if (!(error instanceof ClientError) || error.code !== Code.UNIMPLEMENTED) throw error
  throw new Error(
    `${describeFailure(error)}\nThis server does not support --auto-promote, and no member was added. Use --learner, and then \`member promote\`.`,
    { cause: error },
  )
}

const promote: ClientCommand = {
  description: 'Promotes a caught-up learner to a voting member.',
  ...change('MemberPromote', 'promoted in'),
}

const remove: ClientCommand = {
  description: 'Permanently removes a member from the cluster.',
  ...change('MemberRemove', 'removed from'),
}

const update: ClientCommand = {
  description: 'Changes the peer URLs of a member.',
  options: [PEER_URLS],
  ...change('MemberUpdate', 'updated in'),
}

export const member: CommandGroup = { commands: { list, add, promote, update, remove } }

function change(
  method: 'MemberPromote' | 'MemberRemove' | 'MemberUpdate',
  verb: string,
): Omit<ClientCommand<{ readonly peerUrls?: string }>, 'description'> {
  return {
    operands: '<id>',
    formats: ['json'],
    async run({ etcd, flags, operands: [id] }) {
      const ID = parseId('member', id)
      const urls = flags.peerUrls === undefined ? {} : { peerURLs: flags.peerUrls.split(',') }
      const response = await etcd.raw.call(`etcdserverpb.Cluster/${method}`, { ID, ...urls })
      if (flags.writeOut === 'simple') await print([changeLine(ID, verb, response)])
      else await print([formatJson(`etcdserverpb.${method}Response`, response, flags)])
    },
  }
}

function changeLine(id: Int64 | undefined, verb: string, { header }: MemberListResponse): string {
  return `Member ${hexId(id).padStart(16)} ${verb} cluster ${hexId(header?.cluster_id).padStart(16)}`
}

function formatInitialCluster(
  { member: added, members }: MemberAddResponse,
  newName: string,
): string {
  const chooseName = ({ ID, name }: Member): string =>
    hexId(ID) === hexId(added?.ID) ? newName : name
  return members
    .flatMap((each) => each.peerURLs.map((url) => `${chooseName(each)}=${url}`))
    .join(',')
}

function listLines(response: MemberListResponse, style: Style): readonly string[] {
  const { header, members } = response
  switch (style.writeOut) {
    case 'simple':
      return members.map((each) => formatCells(each).join(', '))
    case 'table':
      return formatTable(TITLES, members.map(formatCells))
    case 'json':
      return [formatJson('etcdserverpb.MemberListResponse', response, style)]
    case 'fields':
      return [
        ...headerFields(header, style),
        ...members.flatMap((each) => memberFields(each, style)),
      ]
  }
}

function formatCells({ ID, name, peerURLs, clientURLs, isLearner }: Member): readonly string[] {
  const status = name === '' ? 'unstarted' : 'started'
  return [hexId(ID), status, name, peerURLs.join(','), clientURLs.join(','), String(isLearner)]
}

function memberFields(
  { ID, name, peerURLs, clientURLs, isLearner }: Member,
  { hex }: Style,
): readonly string[] {
  return [
    ...fieldLines({ ID: hex ? hexId(ID) : toUnsigned(ID), Name: goQuoted(name) }),
    ...peerURLs.flatMap((url) => fieldLines({ PeerURL: goQuoted(url) })),
    ...clientURLs.flatMap((url) => fieldLines({ ClientURL: goQuoted(url) })),
    ...fieldLines({ IsLearner: isLearner }),
    '',
  ]
}
