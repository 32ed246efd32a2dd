import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import { onTestFinished } from 'vitest'
import { resolveS3 } from '../src/store/s3-settings.ts'
import { s3Store } from '../src/store/s3.ts'
import type { ListOptions, Store, StoredFile, Variables } from '../src/store/store.ts'
import { NEVER } from './support.ts'

export const STATIC_KEYS = { AWS_ACCESS_KEY_ID: 'static', AWS_SECRET_ACCESS_KEY: 'secret' }

export function list(store: Store, options: ListOptions = {}): Promise<StoredFile[]> {
  return Readable.from(store.list(options, NEVER)).toArray()
}

/** Starts a local HTTP server for the current test and returns its URL. */
export async function startMock(
  listener: (...exchange: Parameters<RequestListener>) => unknown,
): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

export async function openBucket(variables: Variables, idleTimeoutMs?: number): Promise<Store> {
  const store = await s3Store(resolveS3('s3://bucket/p', variables), idleTimeoutMs)
  onTestFinished(() => store[Symbol.dispose]())
  return store
}
