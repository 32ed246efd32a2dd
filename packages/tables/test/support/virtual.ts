/** A virtual-time test harness that makes timing tests fast and deterministic. */
import { VirtualCluster, VirtualLink } from '@coracle/test-fixtures/tables'
import { virtualWorld } from '@coracle/test-clock'
import { onTestFinished } from 'vitest'
import {
  database,
  type DatabaseOptions,
  type Definitions,
  type OpenDatabase,
} from '../../src/index.ts'

export interface Bench {
  readonly clock: ReturnType<typeof virtualWorld>['clock']
  readonly cluster: VirtualCluster
  /** Messages passed to `onError`. */
  readonly reported: string[]
  /** Opens a database under `db/` in a simulated process with one-way latency `delayMs`. */
  readonly open: <Tables extends Definitions>(
    tables: Tables,
    options?: Partial<DatabaseOptions> & { readonly delayMs?: number },
  ) => OpenDatabase<Tables> & { readonly link: VirtualLink }
}

/** Starts a single-member cluster that is stopped after the test. */
export async function startBench(): Promise<Bench> {
  const world = virtualWorld()
  const cluster = await VirtualCluster.start(world)
  const reported: string[] = []
  const onError = ({ message }: Error): void => void reported.push(message)
  onTestFinished(async () => void (await cluster.stop()))
  return {
    clock: world.clock,
    cluster,
    reported,
    open(tables, { delayMs = 1, ...options } = {}) {
      const link = new VirtualLink(world, cluster, delayMs)
      return { ...database(link.client, { prefix: 'db/', onError, ...options, tables }), link }
    },
  }
}
