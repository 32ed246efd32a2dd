import { RaftError } from '@coracle/raft-core'

/** Resolves with the request's RaftError, or null on success. Other errors are bugs. */
export async function failureOf(request: Promise<unknown>): Promise<RaftError | null> {
  try {
    await request
    return null
  } catch (error) {
    if (error instanceof RaftError) return error
    throw error
  }
}

/** Resolves with false if the request rejects with a RaftError, or if there is no request. */
export async function succeeds(request: Promise<unknown> | undefined): Promise<boolean> {
  return request !== undefined && (await failureOf(request)) === null
}
