/** Connection flags for the source and target, named as in `etcdctl make-mirror`. */
import { etcdClient, type NetworkOptions, type User } from '@coracle/etcd-client'
import { UsageError } from '../../../base/arguments/usage.ts'
import { blameFlags, readAuthorities, readPair } from '../../../base/certificates/files.ts'
import { reloadingTls } from '../../../base/certificates/reloading.ts'
import { promptLogin, selectLogin } from '../../../base/terminal/login.ts'
import { parseEndpoint } from '../../../member/config/discovery.ts'

export interface AccessFlags {
  readonly from?: string
  readonly to?: string
  readonly cacert?: string
  readonly cert?: string
  readonly key?: string
  readonly user?: string
  readonly destCacert?: string
  readonly destCert?: string
  readonly destKey?: string
}

export interface Access {
  /** The cluster's endpoints. There is at least one. */
  readonly endpoints: readonly string[]
  readonly tls: NetworkOptions['tls']
  readonly user: User | undefined
}

type Side = 'from' | 'to'

/**
 * Loads each cluster's connection options, or null if it has no endpoints. Rejects with a
 * UsageError or a CertificateError.
 */
export async function loadAccess(flags: AccessFlags): Promise<Record<Side, Access | null>> {
  const loadSide = async (side: Side): Promise<Access | null> => {
    const endpoints = flags[side]?.split(',').map((url) => url.trim())
    if (endpoints === undefined) return null
    for (const url of endpoints) parseEndpoint(url, false, side)
    const tls = await loadTls(flags, side)
    if (tls !== undefined && endpoints.some((url) => url.startsWith('http://')))
      throw new UsageError(
        `--${side} has a plaintext URL, but its TLS flags are set: use https://, or remove the flags`,
      )
    return { endpoints, tls, user: undefined }
  }
  const [from, to] = [await loadSide('from'), await loadSide('to')]
  const cluster = from ?? to
  if (cluster === null) return { from, to }
  const user = await resolveUser(flags.user ?? process.env['ETCDCTL_USER'] ?? '', cluster)
  return {
    from: from && { ...from, user: selectLogin(user, flags.cert) },
    to: to && { ...to, user: selectLogin(user, flags.destCert) },
  }
}

async function loadTls(flags: AccessFlags, side: Side): Promise<Access['tls']> {
  const [caFile, certFile, keyFile] =
    side === 'from'
      ? [flags.cacert, flags.cert, flags.key]
      : [flags.destCacert, flags.destCert, flags.destKey]
  const prefix = side === 'from' ? '' : 'dest-'
  if ((certFile === undefined) !== (keyFile === undefined))
    throw new UsageError(
      `a client certificate and its key must be given together: set both --${prefix}cert and --${prefix}key`,
    )
  const pair = certFile === undefined || keyFile === undefined ? null : { certFile, keyFile }
  if (caFile === undefined && pair === null) return undefined
  return await reloadingTls([caFile, certFile, keyFile], async () => ({
    ...(caFile === undefined
      ? {}
      : { ca: await readAuthorities(caFile).catch(blameFlags(`${prefix}cacert`)) }),
    ...(pair === null
      ? {}
      : await readPair(pair).catch(blameFlags(`${prefix}cert`, `${prefix}key`))),
  }))
}

async function resolveUser(text: string, cluster: Access): Promise<User | undefined> {
  if (text === '') return undefined
  const at = text.indexOf(':')
  if (at === 0) throw new UsageError('--user must be name:password, or a name')
  if (at > 0) return { name: text.slice(0, at), password: text.slice(at + 1) }
  const password = process.env['ETCDCTL_PASSWORD']
  if (password !== undefined) return { name: text, password }
  return await promptLogin(text, () => etcdClient(cluster))
}
