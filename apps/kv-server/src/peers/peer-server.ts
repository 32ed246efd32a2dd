/** Answers HTTP/1.1 requests of other members, on connections that the transport accepted. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import {
  describeMembers,
  ETCD_STORAGE_VERSION,
  ETCD_VERSION,
  type ForwardedAnswer,
} from '@coracle/etcd-api'
import type { KvOnDisk, KvStateMachine } from '@coracle/kv-state-machine'
import { type RaftNode, systemEnvironment } from '@coracle/raft-core'
import { stateGuard } from './access.ts'
import { urlsOfAddress } from './addresses.ts'
import {
  CLUSTER_HEADER,
  type ClusterView,
  FORWARD_PATH,
  HASH_PATH,
  MEMBERS_PATH,
  readBody,
  type RemoteHash,
  STATE_PATH,
  VERSION_PATH,
} from './protocol.ts'
import { sendState } from './state-transfer.ts'

/** The parts of a running member that answer requests. */
export interface PeerAnswers {
  /** In hexadecimal. */
  readonly clusterId: string
  readonly origin?: string | undefined
  readonly node: Pick<RaftNode, 'status' | 'snapshot'>
  readonly stateMachine: KvStateMachine
  /** The same state machine, if it is on disk. */
  readonly durable?: KvOnDisk | undefined
  readonly answerForwarded: (path: string, request: Uint8Array) => Promise<ForwardedAnswer>
}

export interface PeerServer extends Disposable {
  /** Serves a connection. Nothing may have been read from it. */
  accept(socket: Socket): void
  /** Before this call, requests fail with status 503. */
  serve(answers: PeerAnswers): void
  /** Waits briefly for the responses under way. One may report the damage that stops this member. */
  drain(): Promise<void>
}

/** Added to the maximum size of a client request, which a forwarded request contains. */
const OVERHEAD_BYTES = 1 << 20

const DRAIN_MS = 2_000

/** Timeouts for slow or idle connections, which count towards the limit of peer connections. */
const LIMITS = {
  headersTimeout: 5_000,
  requestTimeout: 30_000,
  keepAliveTimeout: 5_000,
  connectionsCheckingInterval: 1_000,
}

const REFUSALS = {
  denied: {
    status: 401,
    text: 'authentication is enabled: the state needs the right password of root, as in --user root:PASSWORD',
  },
  busy: { status: 429, text: 'another password is being checked: try again' },
}

export function peerServer({
  maxRequestBytes,
  ...limits
}: { readonly maxRequestBytes: number } & Partial<typeof LIMITS>): PeerServer {
  let answers: PeerAnswers | null = null
  const maxBytes = maxRequestBytes + OVERHEAD_BYTES
  const answering = new Set<Promise<unknown>>()
  const guard = stateGuard()
  const server = createServer({ ...LIMITS, ...limits }, (request, response) => {
    if (answers === null) return send(response, 503, 'the member is starting')
    const answered = answer(answers, request, response, { maxBytes, guard })
      .catch((error: unknown) =>
        send(response, 500, error instanceof Error ? error.message : 'unknown error'),
      )
      .finally(() => answering.delete(answered))
    answering.add(answered)
  })
  // Node starts to enforce the timeouts on this event, and this server never listens itself.
  server.emit('listening')
  return {
    accept(socket) {
      server.emit('connection', socket)
    },
    serve(given) {
      answers = given
    },
    async drain() {
      await Promise.race([Promise.all(answering), setTimeout(DRAIN_MS, undefined, { ref: false })])
    },
    [Symbol.dispose]() {
      answers = null
      server.close()
      server.closeAllConnections()
    },
  }
}

async function answer(
  answers: PeerAnswers,
  request: IncomingMessage,
  response: ServerResponse,
  { maxBytes, guard }: { readonly maxBytes: number; readonly guard: ReturnType<typeof stateGuard> },
): Promise<void> {
  response.setHeader(CLUSTER_HEADER, answers.clusterId)
  const { method, url = '' } = request
  if (method === 'GET' && url === MEMBERS_PATH) return sendJson(response, viewOf(answers))
  if (method === 'GET' && url === VERSION_PATH)
    return sendJson(response, { etcdserver: ETCD_VERSION, etcdcluster: ETCD_STORAGE_VERSION })
  if (method !== 'POST') return send(response, 404, 'not found')
  if (request.headers[CLUSTER_HEADER] !== answers.clusterId)
    return send(response, 412, 'cluster ID mismatch')
  const body = await readBody(request, maxBytes)
  if (body === null) return send(response, 413, 'the request is too large')
  if (url === HASH_PATH) return sendJson(response, await hashOf(answers.stateMachine, body))
  if (url === STATE_PATH) {
    const verdict = await guard(request, answers.stateMachine.auth)
    if (verdict === 'allowed') return answerState(answers, body, response)
    return send(response, REFUSALS[verdict].status, REFUSALS[verdict].text)
  }
  if (!url.startsWith(`${FORWARD_PATH}/`)) return send(response, 404, 'not found')
  const outcome = await answers.answerForwarded(url.slice(FORWARD_PATH.length), body)
  if ('code' in outcome) return sendJson(response, outcome, 422)
  response.setHeader('content-type', 'application/x-protobuf')
  response.end(outcome.response)
}

/** The snapshot is a new one: it has to reach the start of the other member's log. */
async function answerState(
  { node, durable }: PeerAnswers,
  base: Uint8Array,
  response: ServerResponse,
): Promise<void> {
  await node.snapshot()
  const snapshot = (await durable?.readSnapshot(base)) ?? null
  if (snapshot === null) send(response, 404, 'not found')
  else await sendState(response, snapshot)
}

function viewOf({ clusterId, origin, node, stateMachine }: PeerAnswers): ClusterView {
  const { membership } = node.status()
  const urls = ({ address }: { readonly address: string }): readonly string[] =>
    urlsOfAddress(address)
  return {
    format: 1,
    clusterId,
    origin,
    members: describeMembers(membership, stateMachine.members(), urls).map(
      ({ nodeId, name, peerUrls, clientUrls, isLearner }) => ({
        id: nodeId,
        name,
        peerUrls,
        clientUrls,
        isLearner,
      }),
    ),
    removed: membership.removed.map(({ id }) => id),
  }
}

async function hashOf(stateMachine: KvStateMachine, body: Uint8Array): Promise<RemoteHash> {
  const revision = Number(new TextDecoder().decode(body))
  if (!Number.isSafeInteger(revision)) return { refused: 'the revision is not a number' }
  const result = await stateMachine.cooperative(systemEnvironment()).hashKv(revision)
  if (result.type === 'failure') return { refused: result.code }
  const { hash, compactRevision } = result
  return { hash, compactRevision, revision: result.hashRevision }
}

function sendJson(response: ServerResponse, value: object, status = 200): void {
  response.statusCode = status
  response.setHeader('content-type', 'application/json')
  response.end(`${JSON.stringify(value)}\n`)
}

function send(response: ServerResponse, status: number, text: string): void {
  if (response.headersSent) {
    response.destroy()
    return
  }
  response.statusCode = status
  response.setHeader('content-type', 'text/plain')
  response.setHeader('connection', 'close')
  response.end(`${text}\n`)
}
