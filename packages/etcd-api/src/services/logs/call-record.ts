/** Builds the log record for a completed call. */
import { verdictOf } from '@coracle/etcd-client/internal'
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { ResponseHeader } from '@coracle/etcd-protocol/wire'
import * as errors from '../../protocol/errors.ts'
import { EtcdError } from '../../protocol/errors.ts'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import type { CallRecord } from '../options/request-logs.ts'
import { type DescribeContext, type Topic, toText } from './subjects.ts'

/**
 * Metadata key for the console user's address. Trusted only on in-process calls, to prevent
 * spoofing.
 */
export const CONSOLE_REMOTE = 'coracle-console-remote'
/** Metadata key for the base64-encoded common name in the console user's certificate. */
export const CONSOLE_CERTIFICATE = 'coracle-console-certificate'

/** The number of list items to log: enough to identify a request while keeping the line short. */
export const FEW_ITEMS = 8

export interface EndedCall {
  readonly method: string
  readonly topic: Topic
  readonly request: object
  readonly call: Call
  /**
   * The client's address. It is saved when the call starts, because it is unavailable once the
   * socket closes.
   */
  readonly peer: string | undefined
  /** The response, or an EtcdError. */
  readonly result: object
}

const DENIALS: ReadonlySet<string> = new Set(
  [
    errors.permissionDenied,
    errors.userEmpty,
    errors.invalidAuthToken,
    errors.authOldRevision,
    errors.authFailed,
    errors.noPasswordUser,
  ].map(({ message }) => message),
)

export function isDenial(result: object): boolean {
  return result instanceof EtcdError && DENIALS.has(result.message)
}

export function toRecord(
  ended: EndedCall,
  detail: Pick<DescribeContext, 'maxItems' | 'toKeyText'>,
  { authorizer, options }: Pick<ServiceContext, 'authorizer' | 'options'>,
): CallRecord {
  const { method, topic, request, call, peer, result } = ended
  const error = result instanceof EtcdError ? result : null
  const response: { header?: ResponseHeader } | null = error === null ? result : null
  // Use `findCaller` because it still works when authentication is off. With `findIdentity`, the
  // log would not show who called AuthDisable.
  const user = authorizer.findCaller(call)?.identity.user
  const browser = peer === undefined ? call.metadata(CONSOLE_REMOTE) : undefined
  const certificate =
    browser === undefined
      ? (call.commonName ?? call.loggedName ?? '')
      : Buffer.from(call.metadata(CONSOLE_CERTIFICATE) ?? '', 'base64')
  const { auth } = options.stateMachine
  return {
    method,
    user: user && toText(user),
    certificate: certificate.length === 0 ? undefined : toText(certificate),
    remote: peer ?? browser ?? 'in-process',
    via: browser === undefined ? undefined : 'console',
    subject: topic.describe(request as never, { ...detail, response: response as never, auth }),
    outcome: error === null ? 'ok' : classify(error, ended),
    error: error === null ? undefined : toText(error.message),
    revision: toSafeInteger(response?.header?.revision) || undefined,
  }
}

/**
 * Classifies an error as denied, failed or unknown. It uses the same rules as the client library,
 * so that the log agrees with what the client reports.
 */
function classify(error: EtcdError, { topic, request }: EndedCall): CallRecord['outcome'] {
  if (isDenial(error)) return 'denied'
  const isInDoubt = topic.isAudited(request as never) && verdictOf(error).outcome === 'unknown'
  return isInDoubt ? 'unknown' : 'failed'
}
