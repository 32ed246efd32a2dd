import type { EtcdClient } from '@coracle/etcd-client'

/** Puts `count` keys under a prefix, 100 per revision. */
export async function putMany(
  client: EtcdClient,
  count: number,
  putOf: (i: number) => { put: string; lease?: bigint },
): Promise<void> {
  for (let first = 0; first < count; first += 100)
    await client.txn({
      success: Array.from({ length: 100 }, (_, i) => ({ value: '', ...putOf(first + i) })),
    })
}

/** Writes every kind of change, including deletes that exceed the transaction operation limit. */
export async function writeAllKinds(client: EtcdClient, round: number): Promise<void> {
  const [kept, ended] = [await client.leases.grant(600), await client.leases.grant(600)]
  await client.leases.grant(700)
  await client.put(`leased/${round}`, 'value', { lease: kept })
  await client.put('large', Buffer.alloc(900_000, round))
  for (let i = 0; i < 20; i++) {
    await client.put(`brief/${i % 3}`, 'value')
    await client.delete(`brief/${i % 3}`)
  }
  await putMany(client, 1_200, (i) => ({
    put: `many/${i % 3}/${i}`,
    lease: i % 2 === 0 ? ended.id : 0n,
  }))
  await client.leases.revoke(ended)
  await client.txn({
    success: [
      { delete: { prefix: 'many/2' } },
      { put: 'round', value: `${round}` },
      { delete: { prefix: 'many/0' } },
    ],
  })
  await client.delete({ prefix: 'many/' })
}

export async function contentOf(client: EtcdClient): Promise<object> {
  const { pairs, revision } = await client.range({ prefix: '' })
  const leases = (await client.leases.list()).map(
    async (id) => `${id}: ${(await client.leases.get(id))?.ttl} s`,
  )
  return {
    revision,
    pairs: pairs.map(({ key: _key, value: _value, ...rest }) => rest),
    leases: new Set(await Promise.all(leases)),
  }
}
