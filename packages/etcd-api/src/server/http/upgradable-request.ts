/** Requests with an `Upgrade` header that the server may ignore. */
import { IncomingMessage } from 'node:http'

/**
 * If a server has a listener for upgrades, Node treats every request with an `Upgrade` header as one,
 * and its body as the new protocol. Java's client and `curl --http2` offer h2c with every request and
 * accept HTTP/1.1. Each request therefore decides itself whether it is an upgrade.
 */
export function upgradableRequest(
  accepts: (request: IncomingMessage) => boolean,
): typeof IncomingMessage {
  return class UpgradableRequest extends IncomingMessage {
    /**
     * Node's own finding. Only declared, because the base constructor sets it before fields of this
     * class are initialized.
     */
    declare isOffered: boolean

    get upgrade(): boolean {
      return this.isOffered && (this.method === 'CONNECT' || accepts(this))
    }

    set upgrade(isOffered: boolean) {
      this.isOffered = isOffered
    }
  }
}
