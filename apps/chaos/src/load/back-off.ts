import { setTimeout } from 'node:timers/promises'
import { ClientError } from '@coracle/etcd-client'

/** Backs off after a client error, which is expected during faults. Rethrows other errors. */
export async function backOff(error: unknown): Promise<undefined> {
  if (!(error instanceof ClientError)) throw error
  await setTimeout(200)
  return undefined
}
