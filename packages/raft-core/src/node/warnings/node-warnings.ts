import type { Transport } from '../../contracts/transport.ts'
import { warnOnRejection, warnThrough } from '../../warnings/callbacks.ts'
import {
  emitWarning,
  type OnWarning,
  type SafeWarn,
  type Warn,
  warnInGroup,
} from '../../warnings/warnings.ts'

export interface NodeWarnings {
  /** For mistakes in the configuration. An exception from `onWarning` reaches the caller. */
  readonly warn: Warn
  /** For problems at run time. Never throws, so that a warning cannot turn one into an outage. */
  readonly report: SafeWarn
}

/** Routes a node's warnings to the callback in its options, which may not be validated yet. */
export function nodeWarnings(options: {
  readonly transport?: Transport
  readonly onWarning?: OnWarning | undefined
}): NodeWarnings {
  const { onWarning } = options
  const group = options.transport?.raftGroup
  const emit: Warn =
    typeof onWarning === 'function' ? warnOnRejection('onWarning', onWarning) : emitWarning
  const limited: Warn = (message, code) =>
    group?.limitWarning === undefined
      ? emit(message, code)
      : group.limitWarning(emit, message, code)
  const warn: Warn = (message, code) =>
    group === undefined ? emit(message, code) : warnInGroup(group.name, limited, message, code)
  return { warn, report: warnThrough(warn) }
}
