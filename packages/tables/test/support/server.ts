import { type EmbeddedServer, startServer } from '@coracle/etcd-api'
import type { EtcdClient } from '@coracle/etcd-client'
import { afterAll, beforeAll, beforeEach, onTestFinished } from 'vitest'
import {
  database,
  type DatabaseOptions,
  type Definitions,
  type OpenDatabase,
} from '../../src/index.ts'

export interface Fixture {
  readonly etcd: EtcdClient
  /** Errors passed to `onError` during this test. */
  readonly reported: Error[]
  /**
   * Opens a database under `db/`, optionally stubbing client methods. It is closed after the test.
   */
  open<Tables extends Definitions>(
    tables: Tables,
    replaced?: Partial<EtcdClient>,
  ): OpenDatabase<Tables>
}

/** Starts one server per test file and resets it before each test. */
export function useServer(options: Partial<DatabaseOptions> = {}): Fixture {
  let server: EmbeddedServer
  let direct: EtcdClient
  const reported: Error[] = []
  beforeAll(async () => {
    server = await startServer()
    direct = server.connect()
  })
  beforeEach(() => ((reported.length = 0), server.reset()))
  afterAll(() => server.close())
  return {
    get etcd() {
      return server.client
    },
    reported,
    open(tables, replaced) {
      const onError = (error: Error): void => void reported.push(error)
      const db = database(
        { ...direct, ...replaced },
        { prefix: 'db/', onError, ...options, tables },
      )
      onTestFinished(db.close)
      return db
    },
  }
}

export function range(length: number): number[] {
  return Array.from({ length }, (_, at) => at)
}

/** Returns the rejection's error code, or `resolved` on success. */
export function toCode(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'resolved',
    (error: Error & { code?: string }) => error.code ?? error.name,
  )
}
