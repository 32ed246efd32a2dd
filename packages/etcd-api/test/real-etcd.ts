/** Starts a real etcd, if it is installed, for comparison. */
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts, until } from '@coracle/tooling-test-support'
import { type RawClient, rawClient } from './harness.ts'

export interface RealEtcd extends AsyncDisposable {
  readonly client: RawClient
  /** Its client address. */
  readonly address: string
}

/** A RAM disk, if there is one, to avoid the cost of etcd's fsync. */
const FOLDER = existsSync('/dev/shm') ? '/dev/shm' : tmpdir()

/** A single member on free ports, with a temporary data directory. */
export async function startRealEtcd(flags: readonly string[] = []): Promise<RealEtcd> {
  const directory = await mkdtemp(join(FOLDER, 'real-etcd-'))
  const [client, peer] = await freePorts(2)
  const [clientUrl, peerUrl] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`]
  const child = spawn(
    'etcd',
    [
      `--data-dir=${directory}`,
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=default=${peerUrl}`,
      ...flags,
    ],
    { stdio: 'ignore' },
  )
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
  const address = `127.0.0.1:${client}`
  const raw = rawClient(address)
  const etcd: RealEtcd = {
    client: raw,
    address,
    async [Symbol.asyncDispose]() {
      raw[Symbol.dispose]()
      child.kill('SIGKILL')
      await exited
      await rm(directory, { recursive: true, force: true })
    },
  }
  try {
    await until('etcd serves', () => {
      if (child.exitCode !== null) throw new Error(`etcd exited with ${child.exitCode}`)
      return raw.call('KV/Range', { key: Uint8Array.of(1) }).catch(() => null)
    })
  } catch (error) {
    await etcd[Symbol.asyncDispose]()
    throw error
  }
  return etcd
}
