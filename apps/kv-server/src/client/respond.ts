/** Sends a request and prints the response in the selected output format. */
import type { Bytes } from '@coracle/etcd-client'
import { type Init, METHODS, type RequestOf } from '@coracle/etcd-protocol'
import type { Methods, ResponseHeader } from '@coracle/etcd-protocol/wire'
import type { Context } from './client-command.ts'
import { formatJson, headerFields, type Style } from './formats.ts'
import { print } from './output.ts'

/** A response rendered in each output format. */
export interface FormattedResponse {
  readonly simple: Iterable<Bytes>
  /** The lines that `--write-out=fields` prints after the response header. Default: none. */
  readonly fields?: Iterable<Bytes>
  /** Custom JSON output, for commands where etcdctl does not print the protobuf message as is. */
  readonly json?: string
}

/**
 * Sends a request and prints the response. The last argument is either a function that formats the
 * response, or a fixed success message.
 */
export async function respond<Path extends keyof Methods>(
  { etcd, flags }: Context<object>,
  path: Path,
  request: Init<RequestOf<Path>>,
  word: string | ((response: Methods[Path]['response']) => FormattedResponse),
): Promise<void> {
  const response = await etcd.raw.call(path, request)
  const formatted = typeof word === 'string' ? { simple: [word] } : word(response)
  const method = METHODS.find((each) => `${each.service}/${each.method}` === path)
  await print(formatResponse(method?.responseType ?? '', response, formatted, flags))
}

export function formatResponse(
  type: string,
  response: object,
  { simple, fields = [], json }: FormattedResponse,
  style: Style,
): Iterable<Bytes> {
  const { header = null } = response as { readonly header?: ResponseHeader | null }
  if (style.writeOut === 'json') return [json ?? formatJson(type, response)]
  return style.writeOut === 'fields' ? [...headerFields(header, style), ...fields] : simple
}
