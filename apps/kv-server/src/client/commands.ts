/**
 * Entry point for the client commands. This module is bundled separately with its dependencies, so
 * it shares no classes or state with the rest of the program.
 */
import type { Run } from '../base/arguments/command.ts'
import { reportUsageError } from '../base/arguments/usage.ts'
import type { ClientCommand, CommandGroup } from './client-command.ts'
import { runClientCommand } from './run.ts'

/** Commands are loaded lazily. */
const COMMANDS: Readonly<Record<string, () => Promise<ClientCommand | CommandGroup>>> = {
  get: async () => (await import('./get.ts')).get,
  put: async () => (await import('./put.ts')).put,
  del: async () => (await import('./del.ts')).del,
  txn: async () => (await import('./txn.ts')).txn,
  watch: async () => (await import('./watch.ts')).watch,
  lease: async () => (await import('./lease.ts')).lease,
  lock: async () => (await import('./lock.ts')).lock,
  elect: async () => (await import('./elect.ts')).elect,
  member: async () => (await import('./member.ts')).member,
  endpoint: async () => (await import('./endpoint.ts')).endpoint,
  'move-leader': async () => (await import('./move-leader.ts')).moveLeader,
  compaction: async () => (await import('./compaction.ts')).compaction,
  defrag: async () => (await import('./defrag.ts')).defrag,
  alarm: async () => (await import('./alarm.ts')).alarm,
  auth: async () => (await import('./auth.ts')).auth,
  user: async () => (await import('./user.ts')).user,
  role: async () => (await import('./role.ts')).role,
  status: async () => (await import('./status.ts')).status,
  du: async () => (await import('./du.ts')).du,
  console: async () => (await import('./console.ts')).consoleCommand,
  snapshot: async () => (await import('./snapshot-save.ts')).snapshot,
}

export async function loadClientCommand(name: string): Promise<Run> {
  const command = await COMMANDS[name]?.()
  if (command === undefined) throw new TypeError(`there is no client command ${name}`)
  return (args) => runClientCommand(name, command, args).catch(reportUsageError)
}
