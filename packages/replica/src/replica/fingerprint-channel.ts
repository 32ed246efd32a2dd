import type { OpenChannel, PeerHandler } from '@coracle/cluster/internal'
import type { NodeId } from '@coracle/raft-core'
import type { Fingerprint } from '../state/entries.ts'

/** A message is the log index as a float, followed by the fingerprint in ASCII. */
const INDEX_BYTES = 8

/** Carries fingerprints between members, outside the log. Messages can be lost. */
export class FingerprintChannel {
  onFingerprint: (from: NodeId, fingerprint: Fingerprint) => void = () => {}
  #send: PeerHandler = () => {}

  readonly open: OpenChannel = (send) => {
    this.#send = send
    return ({ peer, data }) => {
      if (data.length <= INDEX_BYTES) return
      const bytes = Buffer.from(data.buffer, data.byteOffset, data.length)
      this.onFingerprint(peer, [bytes.readDoubleBE(), bytes.toString('latin1', INDEX_BYTES)])
    }
  }

  send(peer: NodeId, [index, fingerprint]: Fingerprint): void {
    // A pooled Buffer would take its whole pool to a worker thread.
    const data = Buffer.alloc(INDEX_BYTES + fingerprint.length)
    data.write(fingerprint, data.writeDoubleBE(index), 'latin1')
    this.#send({ peer, data })
  }
}
