/** `coracle txn`. */
import type { Bytes } from '@coracle/etcd-client'
import type { Init } from '@coracle/etcd-protocol'
import type { RequestOp, ResponseOp } from '@coracle/etcd-protocol/wire'
import { Command } from 'commander'
import { expand } from '../base/arguments/abbreviations.ts'
import { UsageError } from '../base/arguments/usage.ts'
import { readLine } from '../base/terminal/read-line.ts'
import { printable } from '../base/text/escapes.ts'
import type { ClientCommand } from './client-command.ts'
import { del, formatDeletion, prepareDeletion } from './del.ts'
import { parseFlags, toggle } from './flags.ts'
import { fieldLines, type Style } from './formats.ts'
import { formatRange, get, toRangeRequest } from './get.ts'
import { print } from './output.ts'
import { formatPut, put, toPutRequest } from './put.ts'
import { respond } from './respond.ts'
import { parseComparison, splitWords } from './txn-syntax.ts'

interface Operation {
  readonly request: Init<RequestOp>
  /**
   * The request's flags. Some, such as `--print-value-only`, affect how the response is printed.
   */
  readonly flags: object
}

const COMMANDS: Readonly<Record<string, ClientCommand>> = { get, put, del }

export const txn: ClientCommand<{ readonly interactive?: boolean }> = {
  description: `Reads a transaction from standard input and applies it atomically. The input has three sections, each
terminated by a blank line: comparisons, success requests and failure requests.

  mod("key") > "0"

  put key "it existed"

  put key "it is new"
  get key

Compare value, version, create, mod or lease with =, !=, < or >. Requests are get, put and del, with their flags.`,
  formats: ['json', 'fields'],
  options: [toggle('interactive', 'prompt for each section', 'i')],
  async run(context) {
    const { flags } = context
    const read = async <Item>(prompt: string, parse: (line: string) => Item | Promise<Item>) => {
      if (flags.interactive) await print([prompt])
      return await readPart(parse)
    }
    const compare = await read('compares:', parseComparison)
    const success = await read('success requests (get, put, del):', parseOperation)
    const failure = await read('failure requests (get, put, del):', parseOperation)
    const request = {
      compare,
      success: success.map((each) => each.request),
      failure: failure.map((each) => each.request),
    }
    await respond(context, 'etcdserverpb.KV/Txn', request, ({ succeeded, responses }) => {
      const done = succeeded ? success : failure
      const parts = responses.map((each, i) => [...format(each, { ...done[i]?.flags, ...flags })])
      return {
        simple: [succeeded ? 'SUCCESS' : 'FAILURE', ...parts.flatMap((lines) => ['', ...lines])],
        fields: [...fieldLines({ Succeeded: succeeded }), ...parts.flat()],
      }
    })
  },
}

/** Reads and parses lines up to the next blank line. */
async function readPart<Item>(parse: (line: string) => Item | Promise<Item>): Promise<Item[]> {
  const items: Item[] = []
  for (;;) {
    const bytes = await readLine()
    // Reject truncated input. In `cmd | coracle txn`, a crash of `cmd` could otherwise commit a
    // partial transaction.
    if (bytes === null)
      throw new UsageError('the transaction is incomplete: an empty line ends each of its 3 parts')
    const line = bytes.toString('latin1').replaceAll(/^[ \t]+|[ \t\r]+$/g, '')
    if (line === '') return items
    try {
      items.push(await parse(line))
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      throw new UsageError(`${printable(bytes)}: ${error.message}`)
    }
  }
}

async function parseOperation(line: string): Promise<Operation> {
  const [word = '', ...args] = splitWords(line)
  const name = expand(word, Object.keys(COMMANDS))
  const command = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined
  if (command === undefined) throw new UsageError('a request must begin with get, put or del')
  const parser = new Command().helpOption(false).arguments(command.operands ?? '')
  for (const option of command.options ?? []) parser.addOption(option)
  parseFlags(parser, args)
  const flags = parser.opts()
  const operands = parser.args.map((operand) => Buffer.from(operand, 'latin1'))
  if (name === 'get') return { flags, request: { request_range: toRangeRequest(operands, flags) } }
  if (name === 'put') return { flags, request: { request_put: toPutRequest(operands, flags) } }
  return { flags, request: { request_delete_range: await prepareDeletion(operands, flags) } }
}

function format(response: ResponseOp, style: Style): Iterable<Bytes> {
  if (response.response_range) return formatRange(response.response_range, style)
  if (response.response_put) return formatPut(response.response_put, style)
  return response.response_delete_range ? formatDeletion(response.response_delete_range, style) : []
}
