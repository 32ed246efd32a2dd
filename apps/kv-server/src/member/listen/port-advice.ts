/** Maps a listen error to the flag that configured the address. */
import { causes, isListenError, isPortTaken } from '../../base/log/explain.ts'
import type { Endpoint } from '../config/urls.ts'

type Listening = Readonly<
  Record<'listenClients' | 'listenPeers' | 'listenMetrics' | 'listenHttp', readonly Endpoint[]>
>

/**
 * Returns a message suffix that names the flags to change, or an empty string if this is not a
 * listen error.
 */
export function howToChangePort(error: unknown, listening: Listening): string {
  const failed = causes(error).find((each) => isListenError(each))
  if (failed === undefined) return ''
  const isAmong = (endpoints: readonly Endpoint[]): boolean =>
    endpoints.some((endpoint) =>
      'port' in endpoint ? endpoint.port === failed.port : endpoint.path === failed.address,
    )
  const [, flags] =
    (
      [
        [listening.listenPeers, '--listen-peer-urls and --initial-advertise-peer-urls'],
        [listening.listenMetrics, '--listen-metrics-urls'],
        [listening.listenHttp, '--listen-client-http-urls'],
        [listening.listenClients, '--listen-client-urls'],
      ] as const
    ).find(([endpoints]) => isAmong(endpoints)) ?? []
  // No flag matches if the error came from the data directory lock, which is implemented as a
  // socket.
  if (flags === undefined) return ''
  return isPortTaken(failed)
    ? `; is this member running already? change the port with ${flags}`
    : `; change the address with ${flags}`
}
