/** Decides which calls go into the audit log, and counts its records. */
import type { Registry } from 'prom-client'
import type { ServiceContext } from '../context/context.ts'
import { counter, gauge } from '../metrics/collect.ts'
import type { AuditLog } from '../options/request-logs.ts'
import { type EndedCall, FEW_ITEMS, isDenial, toRecord } from './call-record.ts'
import { callGuarded } from './guarded.ts'
import type { Redaction } from './redaction.ts'

/**
 * The maximum number of operations or URLs listed in one audit record. It equals the default
 * `maxTxnOps`. Denied requests use a lower limit, so that anonymous clients cannot flood the log.
 */
const MAX_ITEMS = 128

/** Returns a callback that audits completed calls and never throws. */
export function auditor(
  log: AuditLog,
  context: ServiceContext,
  registry: Registry,
  redaction: Redaction,
): (ended: EndedCall) => void {
  let records = 0
  let lost = 0
  const lose = (): void => {
    lost += 1
  }
  const metric = (name: string, help: string) => ({ name: `coracle_audit_${name}`, help })
  counter(registry, metric('records_total', 'Calls that were audited.'), () => records)
  counter(
    registry,
    metric('records_lost_total', 'Audit records that could not be written.'),
    () => lost,
  )
  gauge(
    registry,
    metric('pending_bytes', 'Bytes of audit records waiting to be written.'),
    () => log.pendingBytes ?? 0,
  )
  return (ended) => {
    const isDenied = isDenial(ended.result)
    if (!isDenied && !ended.topic.isAudited(ended.request as never)) return
    records += 1
    const detail = {
      maxItems: isDenied ? FEW_ITEMS : MAX_ITEMS,
      toKeyText: redaction.forAuditLog(ended.request),
    }
    callGuarded(() => log.write(toRecord(ended, detail, context)), lose)
  }
}
