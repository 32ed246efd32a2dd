/**
 * Carries the calls that one member's server forwards to another, such as the console's question for its
 * status. They share the peer port with the requests of the cluster, and with that its authentication.
 */
import type { Network, Port } from '@coracle/cluster'
import type { EtcdServer, Forward } from '@coracle/etcd-api'

/** The requests of the cluster are JSON, and never begin like this. */
const MARK = 'forward '

type Reply = { response: string } | { code: number; message: string } | null

export class Forwarding {
  /** Until it is set, a forwarded call is told that it was not executed. */
  server: Pick<EtcdServer, 'answerForwarded'> | null = null
  #port: Port | null = null

  readonly wrapNetwork = (network: Network): Network => ({
    attach: (endpoint) =>
      (this.#port = network.attach({
        ...endpoint,
        reply: async (text) =>
          text.startsWith(MARK)
            ? JSON.stringify(await this.#answer(text))
            : await endpoint.reply(text),
      })),
  })

  readonly forward: Forward = async ({ leader, path, request }) => {
    if (this.#port === null) return null
    const text = `${MARK}${path} ${Buffer.from(request).toString('base64')}`
    const reply = JSON.parse(await this.#port.request(leader.address, text)) as Reply
    return reply !== null && 'response' in reply
      ? { response: Buffer.from(reply.response, 'base64') }
      : reply
  }

  async #answer(text: string): Promise<Reply> {
    if (this.server === null) return null
    const [, path = '', request = ''] = text.split(' ')
    const answer = await this.server.answerForwarded(path, Buffer.from(request, 'base64'))
    return 'response' in answer
      ? { response: Buffer.from(answer.response).toString('base64') }
      : answer
  }
}
