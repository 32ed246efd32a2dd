/** Tests about time run on a virtual clock, so they are exact on any machine, and wait for nothing. */
import { createRandom, VirtualClock } from '@coracle/simulator/world'
import { VirtualCluster, VirtualLink } from '@coracle/tooling-tables'
import { type Database, database, type DatabaseOptions, type Definitions } from '../src/index.ts'

/** No test needs more virtual time. */
const LIMIT_MS = 1_000_000

export interface Bench {
  readonly clock: VirtualClock
  readonly cluster: VirtualCluster
  /** What `onError` has received. */
  readonly reported: string[]
  /** A process with a database under `db/`, whose requests take `delayMs` each way. */
  open<Tables extends Definitions>(
    tables: Tables,
    options?: Partial<DatabaseOptions> & { readonly delayMs?: number },
  ): Database<Tables> & { readonly link: VirtualLink }
  until(isTrue: () => boolean | Promise<boolean>): Promise<void>
}

export function virtually(body: (bench: Bench) => Promise<void>): () => Promise<void> {
  return async () => {
    const world = { clock: new VirtualClock(), random: createRandom('tables') }
    const { clock } = world
    const reported: string[] = []
    const run = async (): Promise<void> => {
      const cluster = await VirtualCluster.start(world)
      await body({
        clock,
        cluster,
        reported,
        open(tables, { delayMs = 1, ...options } = {}) {
          const link = new VirtualLink(world, cluster, delayMs)
          const onError = ({ message }: Error): void => void reported.push(message)
          return { ...database(link.client, { prefix: 'db/', onError, ...options, tables }), link }
        },
        async until(isTrue) {
          while (!(await isTrue())) await clock.sleep(20)
        },
      })
      await cluster.stop()
    }
    let isOver = false
    const ran = run().finally(() => (isOver = true))
    const ticking = clock.run(() => isOver || clock.now > LIMIT_MS)
    await Promise.race([ran, ticking])
    if (!isOver) throw new Error('the test hangs')
    await ran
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
