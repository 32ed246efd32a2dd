/** Builds the description of the application code that each member shares with the cluster. */
import { digestOf } from '../codec/digest.ts'
import type { AnyMachine, Versions } from '../machine.ts'
import type { Code, Release } from './entries.ts'
import { listInitialFields } from './fields.ts'

/**
 * Describes the application code that this process runs. Throws if the initial state is invalid, so
 * that the error occurs before anything is replicated.
 */
export function describeRelease(
  versions: Versions,
  { maxResultBytes }: Pick<Release, 'maxResultBytes'>,
): Release {
  return {
    code: new Map([...versions.all].map(([version, machine]) => [version, describeCode(machine)])),
    fields: [...listInitialFields(versions).keys()],
    engine: process.versions.v8,
    maxResultBytes,
  }
}

function describeCode(machine: AnyMachine): Code {
  const commands = Object.entries(machine.commands)
  return {
    commands: new Map(commands.map(([name, command]) => [name, digestOf(String(command))])),
    onTimer: digestOf(String(Reflect.get(machine, 'onTimer'))),
  }
}
