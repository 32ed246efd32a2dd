/** Warns before the in-memory stores of a process exhaust its memory. All members would do so together. */
import type { SafeWarn } from '@coracle/raft-core/internal'
import type { KvStateMachine } from '../machine/contract.ts'
import { followChanges } from '../maintenance/follow-changes.ts'

const MIB = 2 ** 20
/** The memory of Node.js, the storage and the queues, under load. */
const BASE_BYTES = 256 * MIB
/** A snapshot can retain a second copy of the state, and the garbage collector frees buffers late. */
const MEMORY_PER_BYTE = 3
/** A smaller store is not what fills the memory. */
const MIN_BYTES = 16 * MIB
/** The limit can change, but reading it takes system calls. */
const CHECK_STEP_BYTES = 4 * MIB

/** Covers all stores, because a process may run thousands of groups. */
const usage = { bytes: 0, checkedBytes: 0, warnedBytes: 0 }

export function memoryWarning(stateMachine: KvStateMachine, report: SafeWarn): Disposable {
  let countedBytes = 0
  // A long command can end after the store has stopped.
  let isStopped = false
  const count = (): void => {
    const bytes = isStopped ? 0 : stateMachine.sizeInUse
    usage.bytes += bytes - countedBytes
    countedBytes = bytes
    if (Math.abs(usage.bytes - usage.checkedBytes) >= CHECK_STEP_BYTES) check(report)
  }
  count()
  const stop = followChanges(stateMachine, count)
  return {
    [Symbol.dispose]() {
      stop()
      isStopped = true
      count()
    },
  }
}

function check(report: SafeWarn): void {
  usage.checkedBytes = usage.bytes
  if (usage.bytes < usage.warnedBytes / 2) usage.warnedBytes = 0
  if (usage.warnedBytes > 0 || usage.bytes < MIN_BYTES) return
  const limit = memoryLimit()
  if (BASE_BYTES + MEMORY_PER_BYTE * usage.bytes <= limit) return
  usage.warnedBytes = usage.bytes
  report(
    `the keys, values and history in memory have reached ${Math.round(usage.bytes / MIB)} MiB. They can need three times that, and this process may use only ${Math.round(limit / MIB)} MiB. ` +
      'Keep a shorter history (autoCompaction), set a quota (quotaBackendBytes), or keep the store on disk (durableKvStateMachine)',
    'LOW_MEMORY',
  )
}

/** The limit of the container, or else of the machine. Browsers and sandboxes do not reveal it. */
function memoryLimit(): number {
  try {
    // No import, so that this package can be bundled for a browser.
    const machineBytes = process.getBuiltinModule('node:os').totalmem()
    return Math.min(process.constrainedMemory() || Infinity, machineBytes)
  } catch {
    return Infinity
  }
}
