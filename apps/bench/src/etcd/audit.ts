/**
 * Measures the CPU overhead of audit logging per put. Uses a single member, which logs every
 * request.
 */
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Bench, figure } from '../report.ts'
import { loadGenerator } from './generator.ts'
import { compare, inTurn } from './rounds.ts'
import { type Cluster, CORACLE, startCluster } from './servers.ts'

const ROUNDS = 9
const SECONDS = 1.5
const WARM_UP_SECONDS = 10

export const benchAudit: Bench = async function* benchAudit() {
  await using generator = await loadGenerator()
  const flag = `--audit-log-path=${join(tmpdir(), 'audit.log')}`
  await using audited = await startCluster(CORACLE, 1, [flag])
  await using plain = await startCluster(CORACLE, 1)
  const measureMicros = async (cluster: Cluster, clients: number, seconds: number) => {
    const load = { clients, connections: Math.ceil(clients / 10), seconds }
    const [before = 0] = await cluster.cpuMs()
    const { calls } = await generator.run({
      ...load,
      operation: 'put',
      addresses: cluster.addresses,
    })
    const [after = 0] = await cluster.cpuMs()
    return ((after - before) * 1_000) / calls
  }
  await inTurn([audited, plain], 1, (cluster) => measureMicros(cluster, 100, WARM_UP_SECONDS))
  for (const clients of [100, 1]) {
    const rounds = await inTurn([audited, plain], ROUNDS, (each) =>
      measureMicros(each, clients, SECONDS),
    )
    const { value, etcd: without = 0, ratio = 0 } = compare(rounds, (micros) => micros)
    const note = `${ratio.toFixed(2)} times the ${figure(without)} µs without it`
    yield {
      what: `CPU time of a put with the audit log, ${clients} at a time`,
      value,
      unit: 'µs',
      note,
    }
  }
}
