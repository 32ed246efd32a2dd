/** Without fingerprints, calls wait for a consistency check while the members' source differs. */
import type { Log } from '@coracle/cluster'
import type { Replicated } from '../state/interpreter.ts'
import { listPresent } from '../state/sessions.ts'

export const UNCHECKED =
  'the members run different code, and no consistency check has confirmed the result (finish the deployment)'

export function sourceDiffers(replicated: Replicated): boolean {
  // Log format 1 has no repair.
  return replicated.format >= 2 && listEdited(replicated).length > 0
}

/** A difference is not an error, because refactored code may behave identically. */
export function warnOfOtherSource(replicated: Replicated, log: Log): void {
  const names = listEdited(replicated)
  if (names.length === 0) return
  const message =
    `other members run different code for ${names.join(', ')}, so ` +
    'calls wait for a consistency check until all members have the same code. ' +
    'If it behaves differently, it needs a new version'
  log({ level: 'warn', type: 'code-differs', message })
}

/** Returns the commands, and `onTimer`, whose source differs between members. */
function listEdited({ sessions, version }: Replicated): readonly string[] {
  const first = new Map<string, string>()
  const edited = new Set<string>()
  const all = listPresent(sessions).flatMap(({ release }) => release?.code.get(version) ?? [])
  for (const { commands, onTimer } of all) {
    if (onTimer !== all[0]?.onTimer) edited.add('onTimer')
    for (const [name, source] of commands)
      if (!first.has(name)) first.set(name, source)
      else if (first.get(name) !== source) edited.add(name)
  }
  return [...edited]
}
