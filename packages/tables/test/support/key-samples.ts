/** Saves and loads key dumps for backward compatibility tests. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { EtcdClient } from '@coracle/etcd-client'
import { afterEach, beforeEach, vi } from 'vitest'

/** The frozen wall-clock time, which keeps job due times and row expiry deterministic. */
export const NOW = 1_000_000_000_000
export const HOUR_MS = 3_600_000

/** A key, its value, and whether it has a lease. */
type Sample = [string, string, boolean][]

export interface SampleDirectory {
  /** A fresh temporary directory for each test. */
  readonly directory: string
  /** Dumps the server's data to a file and returns the keys. */
  save(etcd: EtcdClient): Promise<string[]>
  /** Loads the saved keys into the server. Returns a function that simulates lease expiry. */
  load(etcd: EtcdClient): Promise<() => Promise<unknown>>
}

export function useSampleDirectory(): SampleDirectory {
  let directory: string
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'coracle-tables-'))
    vi.setSystemTime(NOW)
  })
  afterEach(async () => {
    vi.useRealTimers()
    await rm(directory, { recursive: true })
  })
  return {
    get directory() {
      return directory
    },
    async save(etcd) {
      const { pairs } = await etcd.range({ prefix: '' })
      const sample: Sample = pairs.map(({ keyText, text, lease }) => [keyText, text, lease !== 0n])
      await writeFile(join(directory, 'keys.json'), JSON.stringify(sample))
      return sample.map(([key]) => key)
    },
    async load(etcd) {
      const sample = JSON.parse(await readFile(join(directory, 'keys.json'), 'utf8')) as Sample
      const lease = await etcd.leases.grant(3_600)
      await Promise.all(
        sample.map(([key, value, hasLease]) => etcd.put(key, value, hasLease ? { lease } : {})),
      )
      return () => etcd.leases.revoke(lease.id)
    },
  }
}
