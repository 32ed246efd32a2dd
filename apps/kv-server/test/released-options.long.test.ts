/** Checks that all released subcommands and flags still appear in --help. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { ReleasedNames } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { COMMANDS } from '../src/commands.ts'
import { builtProgram } from './support/members.ts'

const released = new ReleasedNames(new URL('released/options.txt', import.meta.url))

/** Lists subcommands and flags, such as `backup run` and `backup run --to`. */
async function listOptions(command: string): Promise<string[]> {
  const args = [builtProgram('main'), ...command.split(' '), '--help']
  const { stdout: help } = await promisify(execFile)(process.execPath, args)
  const flags = help.match(/(?<=^ {2,6}(?:-\w, )?)--[\w-]+/gm) ?? []
  const found = [command, ...flags.map((flag) => `${command} ${flag}`)]
  // Help output lists each subcommand at the start of a line, with or without its parent command.
  const subcommand = `(?<=^\`?coracle ${command} )[a-z][a-z-]*|(?<=^ {2})[a-z-]+(?= \\[options])`
  for (const word of help.match(new RegExp(subcommand, 'gm')) ?? [])
    found.push(...(await listOptions(`${command} ${word}`)))
  return found
}

test('every released subcommand and flag exists', async () => {
  const present: string[] = []
  for (const command of COMMANDS.keys()) present.push(...(await listOptions(command)))
  released.maybeRecord(present)
  expect(released.findLost(present)).toEqual([])
})
