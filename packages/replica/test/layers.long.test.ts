import { inProcessNetwork } from '@coracle/cluster'
import type { Storage } from '@coracle/raft-core'
import { fileStorage } from '@coracle/storage-file'
import { levelStorage } from '@coracle/storage-level'
import { memoryDisk } from '@coracle/storage-memory'
import { freeAddresses } from '@coracle/tooling-test-support'
import { grpcTransport } from '@coracle/transport-grpc'
import { memoryNetwork } from '@coracle/transport-memory'
import { tcpTransport } from '@coracle/transport-tcp'
import { describe, expect, onTestFinished, test } from 'vitest'
import { counter, directory, startInRealTime } from './support.ts'

const DISKS: Record<string, (location: string) => { open(): Storage }> = {
  memory: () => memoryDisk(),
  file: (location) => ({ open: () => fileStorage({ location, fsync: false }) }),
  level: (location) => ({ open: () => levelStorage({ location, fsync: false }) }),
}

// Disable TLS. All members share one event loop, so slow handshakes could cause election timeouts.
// The @coracle/cluster tests cover TLS.
const NETWORKS = {
  memory: () => ({ network: inProcessNetwork(memoryNetwork()) }),
  TCP: () => ({ insecure: true, transport: tcpTransport }),
  gRPC: () => ({ insecure: true, transport: grpcTransport }),
}

describe.each(Object.entries(DISKS))('on %s storage', (_, diskAt) => {
  test.each(Object.entries(NETWORKS))(
    'applies calls exactly once across restarts and disk loss (%s transport)',
    async (_, network) => {
      const founders = await freeAddresses(3)
      const options = { ...network(), founders, snapshotEntries: 20, keepEntries: 2 }
      const open = async (address: string, kept?: { open(): Storage }) => {
        const disk = kept ?? diskAt(await directory())
        const storage = disk.open()
        onTestFinished(async () => await storage[Symbol.asyncDispose]())
        return {
          address,
          disk,
          storage,
          replica: await startInRealTime(counter, { ...options, address, storage }),
        }
      }
      const hosts = await Promise.all(founders.map((address) => open(address)))
      const key = { idempotencyKey: 'first' }
      const counts = [await hosts[0]!.replica.commands.add(1, key)]

      for (const losesDisk of [false, false, true]) {
        const { address, disk, storage, replica } = hosts.shift()!
        const load = hosts.map(async (host) => {
          for (let call = 0; call < 15; call++) counts.push(await host.replica.commands.add(1))
        })
        await replica.close()
        await storage[Symbol.asyncDispose]()
        hosts.push(await open(address, losesDisk ? undefined : disk))
        await Promise.all(load)
      }

      expect(new Set(counts).size).toBe(91)
      for (const { replica } of hosts) {
        expect(await replica.commands.add(1, key)).toBe(1)
        expect(await replica.read((state) => state.count)).toBe(91)
      }
    },
  )
})
