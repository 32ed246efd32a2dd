/** Summarizes an error and its causes in one line for the operator. */
import { getSystemErrorMap } from 'node:util'
import { StorageError } from '@coracle/raft-core'
import { OperatorError } from '../operator-error.ts'

export const REPLACE_MEMBER = 'replace this member of the cluster by a new one'

/**
 * Returns the message of the first `OperatorError` or `StorageError` in the cause chain. If there
 * is no such error, joins the messages of all errors in the chain.
 */
export function explain(error: unknown): string {
  const chain = causes(error)
  const known = chain.find((each) => each instanceof OperatorError || each instanceof StorageError)
  // The library's advice names its own options and methods, which the server does not have.
  if (known instanceof StorageError && known.advice) return `${known.problem}; ${REPLACE_MEMBER}`
  if (known !== undefined) return known.message
  const taken = chain.filter((each) => isListenError(each)).find(isPortTaken)
  if (taken !== undefined)
    return `port ${taken.port} on ${taken.address} is already in use by another process`
  return chain.map(({ message }) => message.split('\n')[0]).join(': ')
}

/** Returns the description of a system error, such as `permission denied`. */
export function describeSystemError(error: unknown): string {
  const { errno } = error as { readonly errno?: unknown }
  const [, words] = (typeof errno === 'number' && getSystemErrorMap().get(errno)) || []
  return words ?? (error instanceof Error ? error.message : String(error))
}

interface ListenError extends Error {
  readonly address: string
  readonly port: number
}

export function isListenError(error: Error): error is ListenError {
  return 'port' in error && 'address' in error && 'syscall' in error && error.syscall === 'listen'
}

export function isPortTaken(error: ListenError): boolean {
  // Exclude Unix sockets, which report port -1. Their error message already contains the path.
  return error.port > 0 && 'code' in error && error.code === 'EADDRINUSE'
}

/** Returns an error's cause chain, starting with the error itself. */
export function causes(error: unknown): readonly Error[] {
  const chain: Error[] = []
  let at: unknown = error
  while (at instanceof Error && chain.length < 5) {
    chain.push(at)
    at = at.cause
  }
  return chain.length > 0 ? chain : [new Error(String(error))]
}
