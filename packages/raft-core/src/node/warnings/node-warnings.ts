import { guardCallback, warnOfFailure, warnOnRejection } from '../../callbacks.ts'
import type { Transport } from '../../contracts/transport.ts'
import { emitWarning, inGroup, type Warn } from '../../warnings.ts'

/** The groups of a process share a limit for each kind, so a frequent kind cannot hide another. */
type Problem =
  | 'failure'
  | 'state-machine'
  | 'progress'
  | 'replication'
  | 'quota'
  | 'memory'
  | 'option'

/** Warns about a problem. Never throws, so that a warning cannot turn a problem into an outage. */
export type Report = (problem: Problem, message: string) => void

export interface NodeWarnings {
  /** For mistakes in the configuration. */
  readonly warn: Warn
  readonly onSnapshotFailure: Warn
  readonly report: Report
}

/**
 * Routes a node's warnings to the callbacks in its options, which may not be validated yet.
 *
 * @internal
 */
export function nodeWarnings(options: {
  readonly transport?: Transport
  readonly onWarning?: Warn | undefined
  readonly onSnapshotFailure?: Warn | undefined
  readonly onMistake?: Warn | undefined
}): NodeWarnings {
  const { onWarning, onMistake } = options
  const group = options.transport?.raftGroup
  const emit =
    typeof onWarning === 'function' ? warnOnRejection('onWarning', onWarning) : emitWarning
  function send(kind: Problem | 'configuration' | 'snapshot', message: string): void {
    if ((kind === 'state-machine' || kind === 'option') && onMistake) onMistake(message)
    else if (group === undefined) emit(message)
    else if (group.limitWarning === undefined) emit(inGroup(group.name, message))
    else group.limitWarning(kind, inGroup(group.name, message), emit)
  }
  return {
    warn: (message) => send('configuration', message),
    onSnapshotFailure: options.onSnapshotFailure ?? ((message) => send('snapshot', message)),
    report: (problem, message) => guardCallback(send, warnOfFailure('onWarning'))(problem, message),
  }
}
