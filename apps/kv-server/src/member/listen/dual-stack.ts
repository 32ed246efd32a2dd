/** Makes `0.0.0.0` accept IPv6 too, as in etcd. To Node, that address means IPv4 only. */
import { isIPv6 } from 'node:net'
import { freePorts } from '../../base/ports.ts'
import type { ServerConfig } from '../config/config.ts'
import type { Endpoint } from '../config/urls.ts'

type Listening = Pick<
  ServerConfig,
  'listenClients' | 'listenHttp' | 'listenMetrics' | 'listenPeers'
>

/** Replaces `0.0.0.0` with `::`, which accepts both protocols, if the host supports that. */
export async function withDualStack<Config extends Listening>(
  config: Config,
  isSupported: () => Promise<boolean> = supportsDualStack,
): Promise<Config> {
  const { listenClients, listenHttp, listenMetrics, listenPeers } = config
  const all = [...listenClients, ...listenHttp, ...listenMetrics, ...listenPeers]
  // `::` would conflict with another IPv6 listener on the same port.
  const ipv6Ports = all.flatMap((each) => ('host' in each && isIPv6(each.host) ? [each.port] : []))
  const canWiden = (each: Endpoint): boolean =>
    'host' in each && each.host === '0.0.0.0' && !ipv6Ports.includes(each.port)
  if (!all.some(canWiden) || !(await isSupported())) return config
  const widen = (each: Endpoint): Endpoint => (canWiden(each) ? { ...each, host: '::' } : each)
  return {
    ...config,
    listenClients: listenClients.map(widen),
    listenHttp: listenHttp.map(widen),
    listenMetrics: listenMetrics.map(widen),
    listenPeers: listenPeers.map(widen),
  }
}

/** Binding an IPv4-mapped address succeeds only if an IPv6 socket can carry IPv4. */
function supportsDualStack(): Promise<boolean> {
  return freePorts(1, '::ffff:127.0.0.1').then(
    () => true,
    () => false,
  )
}
