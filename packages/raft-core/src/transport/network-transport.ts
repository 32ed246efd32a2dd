import type { Transport } from '../contracts/transport.ts'

/** A transport over a network. `Tls` is the type of its TLS options. */
export interface NetworkTransport<Tls extends object> extends Transport {
  /**
   * The addresses where this node listens, as `host:port` or `unix://path`, separated by commas.
   * Valid after `start` has resolved.
   */
  address(): string
  /**
   * Replaces the given TLS options, such as the certificate, for new connections. Options that are
   * omitted or undefined keep their values. Existing connections are unaffected. Throws a TypeError
   * if the transport was created without TLS, if the new options require `insecure`, or if they
   * enable `requestCert` or `rejectUnauthorized` after the start. If a key or certificate is invalid,
   * throws Node's error. After an error, the current settings stay in use.
   */
  renewTls(tls: Tls): void
}
