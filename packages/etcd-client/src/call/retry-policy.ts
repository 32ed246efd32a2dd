/** Classifies errors by request outcome and retry action. */
import { Code } from '@coracle/etcd-protocol'
import * as errors from '@coracle/etcd-protocol/errors'
import { NotSentError } from './carrier.ts'
import type { Outcome } from './client-error.ts'

export interface Verdict {
  readonly outcome: Outcome
  readonly remedy: 'none' | 'wait' | 'next-endpoint' | 'login'
}

const REFUSED: Verdict = { outcome: 'not-applied', remedy: 'none' }
const BUSY: Verdict = { outcome: 'not-applied', remedy: 'wait' }
const WRONG_MEMBER: Verdict = { outcome: 'not-applied', remedy: 'next-endpoint' }
const STALE_TOKEN: Verdict = { outcome: 'not-applied', remedy: 'login' }
const LOST: Verdict = { outcome: 'unknown', remedy: 'next-endpoint' }
/** This includes `database space exceeded`, which etcd may report after it applied the write. */
const UNRECOGNIZED: Verdict = { outcome: 'unknown', remedy: 'none' }

const BY_MESSAGE: ReadonlyMap<string, Verdict> = new Map([
  [errors.noLeader.message, WRONG_MEMBER],
  [errors.notSupportedForLearner.message, WRONG_MEMBER],
  [errors.tooManyRequests.message, BUSY],
  [errors.authUnavailable.message, BUSY],
  [errors.accessChanged.message, BUSY],
  [errors.invalidAuthToken.message, STALE_TOKEN],
  [errors.authOldRevision.message, STALE_TOKEN],
  [errors.userEmpty.message, STALE_TOKEN],
  [errors.unhealthy.message, REFUSED],
  [errors.following.message, REFUSED],
  // Internal errors that etcd returns without a status code.
  ['raft proposal dropped', BUSY],
  ['auth: invalid auth token', STALE_TOKEN],
  ['auth: revision in header is old', STALE_TOKEN],
  ['auth: user name is empty', STALE_TOKEN],
  ['raft: stopped', LOST],
  ['context canceled', LOST],
  ['context deadline exceeded', LOST],
])

const BY_CODE: ReadonlyMap<number, Verdict> = new Map([
  [Code.INVALID_ARGUMENT, REFUSED],
  [Code.NOT_FOUND, REFUSED],
  [Code.ALREADY_EXISTS, REFUSED],
  [Code.PERMISSION_DENIED, REFUSED],
  [Code.FAILED_PRECONDITION, REFUSED],
  [Code.OUT_OF_RANGE, REFUSED],
  [Code.UNIMPLEMENTED, REFUSED],
  [Code.UNAUTHENTICATED, REFUSED],
  [Code.UNAVAILABLE, LOST],
  [Code.CANCELLED, LOST],
  [Code.DEADLINE_EXCEEDED, LOST],
])

export function verdictOf(error: errors.EtcdError): Verdict {
  if (error instanceof NotSentError) return WRONG_MEMBER
  if (error.message.startsWith('grpc: received message larger than max')) return REFUSED
  return BY_MESSAGE.get(error.message) ?? BY_CODE.get(error.code) ?? UNRECOGNIZED
}
