/** Calls that only the leader can execute; followers forward them. */
import { type Codec, codecsOf, type RequestOf, type ResponseOf } from '@coracle/etcd-protocol'
import type { Methods } from '@coracle/etcd-protocol/wire'
import { RaftError } from '@coracle/raft-core'
import { sleep } from '@coracle/raft-core/internal'
import * as errors from '../../protocol/errors.ts'
import { EtcdError } from '../../protocol/errors.ts'
import type { ServiceContext } from './context.ts'
import type { ForwardedAnswer } from '../options/forwarding.ts'
import { type Method, unary } from './method.ts'

/**
 * Executes a request on the leader. It must not propose anything after `isWanted` returns false,
 * which means that the client has cancelled.
 */
type Execute<Request, Response> = (request: Request, isWanted: () => boolean) => Promise<Response>

export interface LeaderCalls {
  /** Defines a method that runs on the leader. Followers forward it. */
  method<Path extends keyof Methods>(
    path: Path,
    execute: Execute<RequestOf<Path>, ResponseOf<Path>>,
  ): Method
  /** Registers a handler for forwarded calls that any member can serve. */
  accept<Path extends keyof Methods>(
    path: Path,
    execute: Execute<RequestOf<Path>, ResponseOf<Path>>,
  ): void
  /**
   * Executes a call that another member forwarded. The call is not forwarded a second time. Errors
   * are returned in the result, so the promise never rejects.
   */
  answer(path: string, request: Uint8Array): Promise<ForwardedAnswer>
}

/** The interval between attempts while there is no leader. */
const RETRY_MS = 50

interface Entry {
  readonly requests: Codec<object>
  readonly responses: Codec<object>
  readonly execute: Execute<never, object>
}

export function leaderCalls(context: ServiceContext): LeaderCalls {
  const entries = new Map<string, Entry>()
  return {
    method(name, execute) {
      const entry: Entry = { ...codecsOf(name), execute }
      const path = `/${name}`
      entries.set(path, entry)
      return unary((request: never, call) =>
        context.wait(
          (isWanted) => executeOnLeader(context, { path, entry, request, isWanted }),
          call,
        ),
      )
    },
    accept(name, execute) {
      entries.set(`/${name}`, { ...codecsOf(name), execute })
    },
    async answer(path, bytes) {
      try {
        const entry = entries.get(path)
        if (entry === undefined) throw errors.notLeader
        const request = entry.requests.decode(bytes) as never
        // If this member is no longer the leader, return "not leader" so that the forwarding member
        // retries. The client never sees that error, which it would treat as an unknown outcome.
        const response = await context.wait(
          (isWanted) => executeLocally(entry, request, isWanted),
          {
            cancelled: false,
          },
        )
        if (response === null) throw errors.notLeader
        return { response: entry.responses.encode(response) }
      } catch (error) {
        const { code, message } = errors.unexpected(error)
        return { code, message }
      }
    },
  }
}

/** A call that is retried until it reaches the leader or is cancelled. */
interface LeaderCall {
  readonly path: string
  readonly entry: Entry
  readonly request: never
  readonly isWanted: () => boolean
}

async function executeOnLeader(context: ServiceContext, call: LeaderCall): Promise<object> {
  const { node, environment } = context.options
  const { entry, request, isWanted } = call
  while (isWanted()) {
    const answer =
      node.status().role === 'leader'
        ? await executeLocally(entry, request, isWanted)
        : await forwardToLeader(context, call)
    if (answer !== null) return answer
    await sleep(environment, RETRY_MS)
  }
  throw errors.timeout
}

/**
 * Executes a leader-only call on this member. Returns null without side effects if it is not the
 * leader.
 */
async function executeLocally(
  entry: Entry,
  request: never,
  isWanted: () => boolean,
): Promise<object | null> {
  try {
    return await entry.execute(request, isWanted)
  } catch (error) {
    if (isNotLeader(error)) return null
    throw error
  }
}

/**
 * Forwards a call to the leader. Returns null if the leader is unknown, is unreachable or has
 * stepped down.
 */
async function forwardToLeader(
  context: ServiceContext,
  { path, entry, request }: LeaderCall,
): Promise<object | null> {
  const { node, forward, environment, electionTimeoutMs } = context.options
  const { leader: id, membership } = node.status()
  const leader = membership.peers.find((peer) => peer.id === id)
  if (leader === undefined) return null
  if (forward === null) throw errors.notLeader
  const answer = await forward({ leader, path, request: entry.requests.encode(request) }).catch(
    (): never => {
      throw errors.timeoutConnectionLost
    },
  )
  if (answer === null) return null
  if ('code' in answer) {
    if (answer.message === errors.notLeader.message) return null
    throw new EtcdError(answer.code, answer.message)
  }
  // Wait until this member has applied the change, so that the client can read its own write. Limit
  // the wait, because if the change removed this member, it will never catch up.
  await Promise.race([node.read().catch(() => 0), sleep(environment, electionTimeoutMs)])
  return { ...entry.responses.decode(answer.response), header: context.header(0) }
}

function isNotLeader(error: unknown): boolean {
  return error instanceof RaftError && error.code === 'NOT_LEADER'
}
