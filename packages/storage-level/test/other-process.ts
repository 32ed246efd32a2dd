import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { FROM_SOURCES } from '@coracle/tooling-test-support'

/** Resolves with `opened`, or with the code of the error. */
export async function openInOtherProcess(location: string): Promise<string> {
  const args = [...FROM_SOURCES, 'other-opener.ts', location]
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname })
  return stdout
}
