/** Carries the server's peer requests over the simulated network instead of HTTP. */
import type { ForwardedAnswer } from '@coracle/etcd-api'
import {
  CLUSTER_HEADER,
  parseClusterView,
  type PeerClient,
  type PeerRouteContext,
  peerRoutes,
  STATE_PATH,
  toClusterView,
} from '@coracle/server/startup'
import type { Process } from '../harness/process.ts'

const MEMBERS = 'members'

type Forwarded = [clusterId: string, path: string, request: number[]]
type Answer = Exclude<ForwardedAnswer, { response: Uint8Array }> | number[]

/** Serves peer requests. Returns a function that stops listening. */
export function servePeers(process: Process, member: PeerRouteContext): () => void {
  return process.listen(async (text) => {
    if (text === MEMBERS) return JSON.stringify(await toClusterView(member))
    const [clusterId, path, request] = JSON.parse(text) as Forwarded
    if (clusterId !== member.clusterId) throw new Error('cluster ID mismatch')
    const answer = await member.answerForwarded(path, Uint8Array.from(request))
    return JSON.stringify(('response' in answer ? [...answer.response] : answer) satisfies Answer)
  })
}

/**
 * Requests the state as `coracle repair` does, but without credentials. Resolves with whether the
 * member's route admits the request. The route gets no snapshot to send, so it then responds with 404.
 */
export async function admitsDownload(member: PeerRouteContext): Promise<boolean> {
  const headers = { [CLUSTER_HEADER]: member.clusterId }
  const request = { method: 'POST', url: STATE_PATH, headers, async *[Symbol.asyncIterator]() {} }
  const response = { statusCode: 0, setHeader() {}, end() {} }
  await peerRoutes({ ...member, durable: undefined })(request as never, response as never)
  return response.statusCode === 404
}

/** Each simulated member has a single peer URL. */
export function peerClientOf(process: Process): PeerClient {
  return {
    async fetchView([url = ''], { timeoutMs, handshakeTimeoutMs = timeoutMs }) {
      const [address = ''] = await process.lookUp(url)
      const view = parseClusterView(await process.request(address, MEMBERS, handshakeTimeoutMs))
      if (view === null) throw new Error(`${url} responded without a member list`)
      return view
    },
    async forward({ leader, path, request }, { clusterId, timeoutMs }) {
      const text = JSON.stringify([clusterId, path, [...request]] satisfies Forwarded)
      try {
        const answer = JSON.parse(await process.request(leader.address, text, timeoutMs)) as Answer
        return Array.isArray(answer) ? { response: Uint8Array.from(answer) } : answer
      } catch (error) {
        if (/refused|getaddrinfo/.test(String(error))) return null
        throw error
      }
    },
  }
}
