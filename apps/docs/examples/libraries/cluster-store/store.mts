import { startMember } from '@coracle/cluster'
import { startKvStore } from '@coracle/kv-state-machine'
import type { Data } from './data.mts'

const tlsFiles = { cert: 'tls/cert.pem', key: 'tls/key.pem', ca: 'tls/ca.pem' }

export function startStore(
  data: Data,
  address: string,
  founders: string[],
  bootstrap: 'never' | 'once',
) {
  return startKvStore({
    stateMachine: data.stateMachine,
    cluster: (parts) =>
      startMember({
        ...parts,
        ...data.raftLog,
        address,
        founders,
        bootstrap,
        tlsFiles,
        // After a restart, serve the local data even if there is no quorum.
        waitForMajority: false,
      }),
  })
}

export type Store = Awaited<ReturnType<typeof startStore>>
