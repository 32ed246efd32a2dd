/** Loads mutual TLS certificates from PEM files, and reloads them when the files change. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { checkObject, checkOptionNames, checkString } from '@coracle/raft-core/checks'
import type { TlsMaterial } from '@coracle/transport-tcp'
import type { Log } from '@coracle/raft-core/log'
import { fileWatcher } from '../file-watcher.ts'
import { isCertificateLabel, type PemBlock, readPem } from './pem.ts'

/** Paths of the PEM files for mutual TLS. */
export interface TlsFiles {
  /** This member's certificate, followed by any intermediate certificates. */
  readonly cert: string
  readonly key: string
  /** The CA certificates that verify peers. */
  readonly ca: string
}

export interface TlsSource {
  readonly initial: TlsMaterial | undefined
  /**
   * Calls `apply` whenever the certificates change. Dispose the returned object to stop watching.
   */
  readonly watch?: (apply: (tls: TlsMaterial) => void) => Disposable
}

/**
 * Loads the PEM files and merges them with the `base` options. Rejects with a TypeError if a file
 * is unreadable or invalid.
 */
export async function openTlsFiles(
  files: TlsFiles,
  base: TlsMaterial,
  log: Log,
): Promise<TlsSource> {
  checkObject('tlsFiles', files)
  checkOptionNames('tlsFiles', files, ['cert', 'key', 'ca'])
  const pathOf = (name: keyof TlsFiles): string => {
    checkString(`tlsFiles.${name}`, files[name])
    // Detect PEM content passed in place of a path. The file-not-found error would otherwise
    // include the private key.
    if (files[name].includes('-----BEGIN'))
      throw new TypeError(`tlsFiles.${name} must be the path of a PEM file, not its content`)
    if (base[name] !== undefined) throw new TypeError(`tls.${name} conflicts with tlsFiles`)
    return resolve(files[name])
  }
  const paths = { cert: pathOf('cert'), key: pathOf('key'), ca: pathOf('ca') }
  const watcher = await fileWatcher(Object.values(paths))
  return {
    initial: await read(paths, base),
    watch: (apply) =>
      watcher.start({
        async reload() {
          apply(await read(paths, base))
          log({ level: 'info', type: 'tls-reloaded', message: 'reloaded certificates' })
        },
        onError(error) {
          const message = `cannot reload the certificates; the previous ones stay in use: ${(error as Error).message}`
          log({ level: 'warn', type: 'tls-reload-failed', message })
        },
      }),
  }
}

async function read(paths: TlsFiles, base: TlsMaterial): Promise<TlsMaterial> {
  const load = async (
    name: keyof TlsFiles,
    check: (blocks: readonly PemBlock[]) => unknown,
  ): Promise<string> => {
    try {
      const blocks = readPem(await readFile(paths[name]))
      check(blocks)
      return joinBlocks(blocks)
    } catch (cause) {
      const why = (cause as Error).message
      throw new TypeError(`cannot load tlsFiles.${name} from ${paths[name]}: ${why}`, { cause })
    }
  }
  const cert = await load('cert', parseCertificates)
  const key = await load('key', (blocks) => {
    const parsed = createPrivateKey({ key: joinBlocks(blocks), passphrase: base.passphrase })
    if (!new X509Certificate(cert).checkPrivateKey(parsed))
      throw new Error('the key does not match the certificate')
  })
  return { ...base, cert, key, ca: await load('ca', parseCertificates) }
}

function joinBlocks(blocks: readonly PemBlock[]): string {
  return blocks.map(({ text }) => text).join('')
}

/**
 * Parses the certificates, and throws if there are none or any is invalid. Node.js does not check
 * this: it ignores a truncated CA certificate, and trusts the public CAs if `ca` is empty.
 */
function parseCertificates(blocks: readonly PemBlock[]): X509Certificate[] {
  const certificates = blocks.filter(({ label }) => isCertificateLabel(label))
  if (certificates.length === 0) throw new Error('the file contains no certificate in PEM format')
  return certificates.map(({ text, line }) => {
    try {
      return new X509Certificate(text)
    } catch (cause) {
      throw new Error(`the certificate at line ${line} is invalid: correct or delete it`, { cause })
    }
  })
}
