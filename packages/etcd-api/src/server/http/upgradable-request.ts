/** Requests with an `Upgrade` header that the server may ignore. */
import { IncomingMessage } from 'node:http'

/**
 * Decides per request whether to upgrade. With an upgrade listener, Node otherwise upgrades every
 * request that has an `Upgrade` header, which breaks the optional h2c offers from Java and
 * `curl --http2`.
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
