/** Lets the HTTP server ignore `Upgrade` headers that it does not support. */
import { IncomingMessage } from 'node:http'

/**
 * Creates a request class that upgrades a connection only if `accepts` returns true.
 *
 * By default, a Node server with an `upgrade` listener treats every request with an `Upgrade`
 * header as an upgrade. That breaks Java and `curl --http2`, which add `Upgrade: h2c` to ordinary
 * requests.
 */
export function upgradableRequest(
  accepts: (request: IncomingMessage) => boolean,
): typeof IncomingMessage {
  return class UpgradableRequest extends IncomingMessage {
    /**
     * The upgrade flag set by Node. Uses `declare` so that field initialization does not overwrite
     * the base constructor's value.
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
