/** Helpers that write many keys and repeat calls. */
import type { RunningKvStore } from '@coracle/kv-state-machine'

export const ITEMS: { readonly prefix: string } = { prefix: 'items/' }
export const TXN_OPERATIONS = 1_000
export const VALUE: string = 'x'.repeat(100)

export const keyOf = (at: number, prefix: string = ITEMS.prefix): string =>
  prefix + String(at).padStart(8, '0')
export const list = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at))

export async function repeat(
  count: number,
  inFlight: number,
  call: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0
  const lane = async (): Promise<void> => {
    while (next < count) await call(next++)
  }
  await Promise.all(list(inFlight, lane))
}

export function fill(
  kv: RunningKvStore,
  count: number,
  prefix?: string,
  lease?: bigint,
): Promise<void> {
  const put = (at: number) => ({ put: keyOf(at, prefix), value: VALUE, lease })
  return repeat(count / TXN_OPERATIONS, 2, (txn) =>
    kv.txn({ success: list(TXN_OPERATIONS, (at) => put(txn * TXN_OPERATIONS + at)) }),
  )
}
