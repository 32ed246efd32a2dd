/** Names the flag behind an address that this member could not listen on. */
import type { Place } from '@coracle/raft-core/transport'
import { causes, isListenError, isPortTaken } from '../../base/log/explain.ts'

type Listening = Readonly<Record<'listenPeers' | 'listenMetrics' | 'listenHttp', readonly Place[]>>

/** A suffix for errors about an address to listen on: the flags that change it. Empty for other errors. */
export function howToChangePort(error: unknown, listening: Listening): string {
  const failed = causes(error).find((each) => isListenError(each))
  if (failed === undefined) return ''
  const isAmong = (places: readonly Place[]): boolean =>
    places.some((place) =>
      'port' in place ? place.port === failed.port : place.path === failed.address,
    )
  const [, flags = '--listen-client-urls'] =
    (
      [
        [listening.listenPeers, '--listen-peer-urls and --initial-advertise-peer-urls'],
        [listening.listenMetrics, '--listen-metrics-urls'],
        [listening.listenHttp, '--listen-client-http-urls'],
      ] as const
    ).find(([places]) => isAmong(places)) ?? []
  return isPortTaken(failed)
    ? `; is this member running already? change the port with ${flags}`
    : `; change the address with ${flags}`
}
