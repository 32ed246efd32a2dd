/**
 * Warns before a certificate expires. Open connections outlive it, so the expiry would otherwise show
 * only when they are interrupted, and then on all members at once.
 */
import type { X509Certificate } from 'node:crypto'
import type { Environment } from '../platform/environment.ts'
import { quote, type Warn } from '../warnings/warnings.ts'
import { endOf, findChain, latestFirst, parseCertificates, toMs } from './certificate-chain.ts'

/** The warning comes 30 days ahead, or in the last tenth of a shorter lifetime, when automatic renewal is overdue. */
const MAX_NOTICE_MS = 30 * 86_400_000
const NOTICE_SHARE = 0.1
/** The wall clock can jump, so it is polled. */
const CHECK_MS = 10_000

export class CertificateExpiry {
  readonly #owner: string
  readonly #clock: Pick<Environment, 'timeOfDay' | 'every'>
  readonly #warn: Warn
  #certificates: readonly X509Certificate[] = []
  /** The last message for each fingerprint. */
  #reported = new Map<string, string | undefined>()
  #stopTimer: (() => void) | undefined

  /** `owner` begins each warning, as in `node a`. */
  constructor(owner: string, clock: Pick<Environment, 'timeOfDay' | 'every'>, warn: Warn) {
    this.#owner = owner
    this.#clock = clock
    this.#warn = warn
  }

  /** Replaces the watched certificates with those of the given TLS options. */
  watch(contexts: readonly { readonly cert?: unknown; readonly ca?: unknown }[]): void {
    this.#certificates = contexts.flatMap(({ cert, ca }) =>
      [cert].flat().flatMap((chain) => findNeeded(parseCertificates(chain), parseCertificates(ca))),
    )
    const fingerprints = this.#certificates.map((each) => each.fingerprint256)
    this.#reported = new Map(fingerprints.map((each) => [each, this.#reported.get(each)]))
    this.#stopTimer ??= this.#clock.every(CHECK_MS, () => this.#check())
    this.#check()
  }

  /** Returns the time until the first expiry, or null if there is no certificate. */
  remainingSeconds(): number | null {
    const nowMs = this.#clock.timeOfDay?.()
    if (nowMs === undefined || this.#certificates.length === 0) return null
    return Math.floor((Math.min(...this.#certificates.map(endOf)) - nowMs) / 1_000)
  }

  close(): void {
    this.#stopTimer?.()
  }

  #check(): void {
    const nowMs = this.#clock.timeOfDay?.() ?? -Infinity
    for (const certificate of this.#certificates) {
      const message = describeExpiry(certificate, nowMs)
      if (message === null || this.#reported.get(certificate.fingerprint256) === message) continue
      this.#reported.set(certificate.fingerprint256, message)
      this.#warn(`${this.#owner} ${message}`, 'CERTIFICATE_EXPIRING')
    }
  }
}

function describeExpiry(certificate: X509Certificate, nowMs: number): string | null {
  // eslint-disable-next-line typescript/no-useless-default-assignment -- an empty subject is undefined
  const { subject = '', validFrom, validTo } = certificate
  const endMs = endOf(certificate)
  const noticeMs = Math.min(MAX_NOTICE_MS, NOTICE_SHARE * (endMs - toMs(validFrom)))
  if (nowMs < endMs - noticeMs) return null
  const verb = nowMs > endMs ? 'expired' : 'expires'
  return `depends on the certificate ${quote(subject)}, which ${verb} on ${validTo}. Open connections keep working, but an expired certificate makes new ones fail. Renew it`
}

/**
 * Returns the first certificate of a chain with its issuers. Unrelated or superseded CAs in the
 * bundle are ignored. If the bundle has none of the issuers, as when it only verifies clients, its
 * CA that expires last is included too.
 */
function findNeeded(
  chain: readonly X509Certificate[],
  bundle: readonly X509Certificate[],
): X509Certificate[] {
  const needed = findChain(chain, bundle)
  const isAnchored = bundle.some((each) => needed.includes(each))
  return isAnchored ? needed : [...needed, ...latestFirst(bundle).slice(0, 1)]
}
