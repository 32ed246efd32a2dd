import { setTimeout } from 'node:timers/promises'
import { ClientError } from '@coracle/etcd-client'

/** Pauses after a call that failed, as calls do under faults. Throws every other error. */
export async function backOff(error: unknown): Promise<undefined> {
  if (!(error instanceof ClientError)) throw error
  await setTimeout(200)
  return undefined
}
