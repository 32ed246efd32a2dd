/** All keys of a server as a file, for the tests of released data. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { EtcdClient } from '@coracle/etcd-client'
import { afterEach, beforeEach, vi } from 'vitest'

/** Jobs are due and rows expire by the wall clock, so it stands still at this time. */
export const NOW = 1_000_000_000_000
export const HOUR_MS = 3_600_000

/** A key, its value, and whether it has a lease. */
type Sample = [string, string, boolean][]

export interface SampleFolder {
  /** A new one for each test. */
  readonly directory: string
  /** Resolves with the keys. */
  save(etcd: EtcdClient): Promise<string[]>
  /** Resolves with a function that ends the leases of the sample. */
  load(etcd: EtcdClient): Promise<() => Promise<unknown>>
}

export function useSampleFolder(): SampleFolder {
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
