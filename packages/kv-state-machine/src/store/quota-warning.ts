import type { SafeWarn } from '@coracle/raft-core/internal'

const WARNING_PERCENT = 80
/** Much lower, so that periodic compaction rarely causes the warning to repeat. */
const RESET_PERCENT = 50

/** Returns a check that warns once each time that the store approaches its quota. */
export function quotaWarning({
  stateMachine,
  quotaBackendBytes,
  report,
}: {
  readonly stateMachine: { readonly sizeInUse: number }
  readonly quotaBackendBytes: number
  readonly report: SafeWarn
}): () => void {
  let hasWarned = false
  return () => {
    const percent = (100 * stateMachine.sizeInUse) / quotaBackendBytes
    if (percent < RESET_PERCENT) hasWarned = false
    if (percent < WARNING_PERCENT || hasWarned) return
    hasWarned = true
    report(
      `the store uses ${Math.floor(percent)}% of its quota of ${quotaBackendBytes} bytes, and rejects puts when it is full. Delete keys, retain less history, or raise quotaBackendBytes`,
      'QUOTA_NEARLY_FULL',
    )
  }
}
