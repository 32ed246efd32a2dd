/**
 * Forwards server requests, such as console status queries, between members. They use the same peer
 * port and authentication as cluster requests.
 */
import type { Network, Port } from '@coracle/cluster'
import type { EtcdServer, Forward } from '@coracle/etcd-api'

/** Prefix that distinguishes forwarded requests from cluster requests, which are JSON. */
const MARK = 'forward '

type Reply = { response: string } | { code: number; message: string } | null

export class Forwarding {
  /**
   * The server that handles forwarded requests. While it is null, senders get a "not executed"
   * response.
   */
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
