/** Reads the trust settings that OpenSSL appends to the certificate in a `TRUSTED CERTIFICATE` block. */

interface Element {
  readonly tag: number
  readonly content: Uint8Array
}

/** The DER tags of the lists that `openssl x509 -addtrust` and `-addreject` write. */
const TRUSTED = 0x30
const REJECTED = 0xa0
/** The object identifiers of `serverAuth`, `clientAuth` and `anyExtendedKeyUsage`. */
const TLS_PURPOSES = new Set(['2b06010505070301', '2b06010505070302', '551d2500'])

/** Whether the settings reject a TLS purpose, or trust only other purposes. */
export function isDistrusted(der: Uint8Array): boolean {
  const [, settings] = readElements(der)
  return readElements(settings?.content).some(({ tag, content }) =>
    tag === REJECTED ? includesTls(content) : tag === TRUSTED && !includesTls(content),
  )
}

function includesTls(purposes: Uint8Array): boolean {
  return readElements(purposes).some(({ content }) =>
    TLS_PURPOSES.has(Buffer.from(content).toString('hex')),
  )
}

/** Splits consecutive DER elements (X.690). */
function readElements(bytes: Uint8Array = new Uint8Array(0)): Element[] {
  const elements: Element[] = []
  for (let at = 0; at < bytes.length;) {
    const [tag = 0, first = 0] = bytes.subarray(at, at + 2)
    const start = at + 2 + (first < 0x80 ? 0 : first - 0x80)
    const long = bytes.subarray(at + 2, start).reduce((sum, byte) => sum * 0x100 + byte, 0)
    at = start + (first < 0x80 ? first : long)
    elements.push({ tag, content: bytes.subarray(start, at) })
  }
  return elements
}
