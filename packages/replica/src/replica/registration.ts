/** What a process tells the others about itself. */
import { pack } from '../codec/packed.ts'
import type { Versions } from '../machine.ts'
import type { Addition, Register } from '../state/entries.ts'
import { listInitialFields } from '../state/fields.ts'
import { listPresent, sessionOf } from '../state/sessions.ts'
import type { Parts } from './tasks.ts'

export function createRegistration(parts: Parts, versions: Versions): Register {
  const { node, local, settings } = parts
  return {
    type: 'register',
    member: node.id,
    replaces: sessionOf(local.interpreter.replicated.sessions, node.id)?.id ?? 0,
    version: versions.newest,
    idempotencyMs: settings.idempotencyMs,
    maxIdempotencyBytes: settings.maxIdempotencyBytes,
    process: local.process,
    release: local.release,
    additions: listAdditions(parts, versions),
  }
}

/** Another text may behave alike, as after a refactoring, so this refuses nothing. */
export function warnOfOtherCode({ local, settings }: Parts): void {
  const { sessions, version } = local.interpreter.replicated
  const others = listPresent(sessions).map(({ release }) => release?.code.get(version)?.commands)
  const names = [...(local.release.code.get(version)?.commands ?? [])]
    .filter(([name, own]) => others.some((commands) => (commands?.get(name) ?? own) !== own))
    .map(([name]) => name)
  if (names.length === 0) return
  const message =
    `other members have other code for ${names.join(', ')}: ` +
    'if it behaves differently, it needs a new version'
  settings.log({ level: 'warn', type: 'code-differs', message })
}

/** Not those that the state lacks, which a command may have deleted: those that no release has had. */
function listAdditions({ local }: Parts, versions: Versions): readonly Addition[] {
  const { sessions, version: running } = local.interpreter.replicated
  // A migration that is still to come decides what the new fields hold.
  if ([...versions.all].some(([version, { migrate }]) => version > running && migrate)) return []
  const releases = [...sessions.values()].flatMap(
    ({ version, release }) => (version <= versions.newest && release) || [],
  )
  const known = new Set(releases.flatMap(({ fields }) => fields))
  if (releases.length === 0 || local.release.fields.every((path) => known.has(path))) return []
  return [...listInitialFields(versions)]
    .filter(([path]) => !known.has(path))
    .map(([path, value]) => [path, pack(value, 'initial()')])
}
