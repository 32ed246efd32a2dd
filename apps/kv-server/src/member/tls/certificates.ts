/** Loads certificates, keys, CAs and revocation lists, and reloads them when the files change. */
import type { X509Certificate } from 'node:crypto'
import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { fileWatcher } from '@coracle/cluster/internal'
import { trustAuthorities } from '@coracle/etcd-client/internal'
import { systemEnvironment } from '@coracle/raft-core'
import { CertificateExpiry } from '@coracle/raft-core/internal/node'
import {
  blameFlags,
  CertificateError,
  readCertificates,
  readPair,
  readRevoked,
} from '../../base/certificates/files.ts'
import type { RevocationList } from '../../base/certificates/revoked.ts'
import type { Log } from '../../base/log/log.ts'
import type { TlsConfig } from '../config/tls.ts'
import { ensureSelfSigned } from './self-signed.ts'
import { nameCertificate, certificateWarnings } from './diagnostics.ts'

interface Material {
  /** TLS options for incoming connections. */
  readonly listening: SecureContextOptions
  /** TLS options for outgoing connections. */
  readonly calling: SecureContextOptions
  /** The certificates in the CA file. */
  readonly authorities: readonly X509Certificate[]
  readonly revocationLists: readonly RevocationList[]
  /** Warnings about the files, such as an expired certificate. */
  readonly warnings: readonly string[]
}

export interface Certificates extends Disposable {
  readonly config: TlsConfig
  /** The last successfully loaded TLS material. */
  readonly material: Material
  /**
   * Calls the listener after each reload, and immediately if the files were already reloaded, as can
   * happen while a member waits to join. Listener errors during a reload are logged.
   */
  onRenewed(listener: (material: Material) => void): void
  /** Returns the time until the first expiry, or null if the certificate is not verified. */
  expirySeconds(): number | null
}

export interface CertificatesOptions {
  readonly log: Log
  /** The file polling interval in milliseconds. Default: 1000. */
  readonly intervalMs?: number
}

/**
 * Loads the TLS files, generates self-signed certificates if configured, and polls for changes. A
 * failed reload logs a warning and keeps the previous certificates. Rejects with a
 * {@link CertificateError} if the initial load fails.
 */
export async function openCertificates(
  config: TlsConfig,
  { log, intervalMs = 1_000 }: CertificatesOptions,
): Promise<Certificates> {
  const { certFile, keyFile, selfSigned } = config
  if (selfSigned !== null) {
    const isNew = await ensureSelfSigned({ certFile, keyFile, ...selfSigned }, new Date())
    if (isNew) log.info({ 'cert-file': certFile }, 'generated a self-signed certificate')
  }
  const watcher = await fileWatcher(listFiles(config))
  const initial = await readMaterial(config)
  let material = initial
  const expiry = new CertificateExpiry(
    `TLS for ${config.side}`,
    systemEnvironment(),
    (message, code) => log.warn({ 'cert-file': certFile, code }, message),
  )
  const inspect = (): void => {
    for (const warning of material.warnings) log.warn(warning)
    if (selfSigned === null) expiry.watch([material.listening, material.calling])
  }
  inspect()
  const listeners: ((material: Material) => void)[] = []
  const polling = watcher.start({
    intervalMs,
    async reload() {
      material = await readMaterial(config)
      for (const listener of listeners) listener(material)
      log.info({ side: config.side }, 'reloaded certificates')
      inspect()
    },
    onError(error) {
      const why = error instanceof Error ? error.message : String(error)
      log.warn({ error: why }, 'cannot load the new certificates; the previous ones stay in use')
    },
  })
  return {
    config,
    get material() {
      return material
    },
    onRenewed(listener) {
      listeners.push(listener)
      if (material !== initial) listener(material)
    },
    expirySeconds: () => expiry.remainingSeconds(),
    [Symbol.dispose]() {
      polling[Symbol.dispose]()
      expiry.close()
    },
  }
}

function listFiles({ certFile, keyFile, calling, trustedCaFile, crlFile }: TlsConfig): string[] {
  const files = [certFile, keyFile, calling?.certFile, calling?.keyFile, trustedCaFile, crlFile]
  return files.filter((file) => typeof file === 'string')
}

const FLAGS = {
  clients: { pair: ['cert-file', 'key-file'], ca: 'trusted-ca-file', crl: 'client-crl-file' },
  members: {
    pair: ['peer-cert-file', 'peer-key-file'],
    ca: 'peer-trusted-ca-file',
    crl: 'peer-crl-file',
  },
} as const

async function readMaterial(config: TlsConfig): Promise<Material> {
  const { minVersion, maxVersion, ciphers, side, trustedCaFile, crlFile } = config
  const flags = FLAGS[side]
  const ignored: X509Certificate[] = []
  const stored =
    trustedCaFile === null ? [] : await readCertificates(trustedCaFile).catch(blameFlags(flags.ca))
  const authorities = stored.map(({ certificate }) => certificate)
  const anchors = stored.map(({ pem }) => pem)
  const shared = {
    minVersion,
    maxVersion,
    ...(trustedCaFile === null ? {} : trustAuthorities(anchors, (each) => ignored.push(each))),
    ...(ciphers === null ? {} : { ciphers }),
  }
  const pair = await readPair(config).catch(blameFlags(...flags.pair))
  const listening = { ...shared, ...pair }
  const callingPair =
    config.calling === null
      ? pair
      : await readPair(config.calling).catch(
          blameFlags('peer-client-cert-file', 'peer-client-key-file'),
        )
  const calling = { ...shared, ...callingPair }
  check(listening, `TLS for ${side}`)
  check(calling, `TLS for ${side}`)
  const revocationLists =
    crlFile === null ? [] : await readRevoked(crlFile).catch(blameFlags(flags.crl))
  const warnings = [
    ...certificateWarnings(listening, {
      file: config.certFile,
      purposes: side === 'members' && config.calling === null ? BOTH : ['serverAuth'],
    }),
    ...(config.calling === null
      ? []
      : certificateWarnings(calling, {
          file: config.calling.certFile,
          purposes: ['clientAuth'],
        })),
    ...ignored.map(
      (each) =>
        `the certificate of ${nameCertificate(each)} in ${trustedCaFile} is not trusted: it may sign others, but has no basic constraints. Issue it again with them`,
    ),
    ...revocationLists.flatMap(({ nextUpdate }) =>
      nextUpdate !== null && nextUpdate.getTime() < Date.now()
        ? [`revocation list ${crlFile} expired at ${nextUpdate.toISOString()}; it stays in use`]
        : [],
    ),
  ]
  return { listening, calling, authorities, revocationLists, warnings }
}

/**
 * Without a separate client certificate, the peer certificate must be valid for both server and
 * client authentication.
 */
const BOTH = ['serverAuth', 'clientAuth'] as const

function check(material: SecureContextOptions, what: string): void {
  try {
    createSecureContext(material)
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new CertificateError(`invalid configuration of ${what}: ${why}`, { cause })
  }
}
