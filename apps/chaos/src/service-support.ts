/** Lets a program stand in for the server, by reading its flags and writing its log format. */
import { parseArgs } from 'node:util'
import type { Trace } from '@coracle/raft-core'

export const flags: Readonly<Record<string, unknown>> = parseArgs({ strict: false }).values

/** Returns the `host:port` of each URL in a flag. */
export function addresses(flag: string): string[] {
  return String(flags[flag]).match(/[\d.]+:\d+/g) ?? []
}

export function log(msg: string, fields?: object): void {
  console.error(JSON.stringify({ at: new Date(), ...fields, msg }))
}

export const logSnapshots: Trace = ({ type }) => {
  if (type === 'snapshot-installed') log('installed snapshot from leader')
}

/** Prevents an orphan process if the test is killed. */
export function exitWithParent(): void {
  process.once('disconnect', () => process.exit(1)).channel?.unref()
}

export function fail(error: unknown): void {
  console.error(error)
  process.exit(1)
}
