import { type EmbeddedServer, startServer } from '@coracle/etcd-api'
import type { EtcdClient } from '@coracle/etcd-client'
import { afterAll, beforeAll, beforeEach, onTestFinished } from 'vitest'
import {
  database,
  type DatabaseOptions,
  type Definitions,
  type OpenDatabase,
} from '../src/index.ts'

export interface Fixture {
  readonly etcd: EtcdClient
  /** What `onError` has received in this test. */
  readonly reported: Error[]
  /** A database under `db/` that is closed with the test, over a client with some methods replaced. */
  open<Tables extends Definitions>(
    tables: Tables,
    replaced?: Partial<EtcdClient>,
  ): OpenDatabase<Tables>
}

/** One server for the tests of a file, which is empty before each. */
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

/** `resolved`, or the code of the error. */
export function toCode(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'resolved',
    (error: Error & { code?: string }) => error.code ?? error.name,
  )
}
