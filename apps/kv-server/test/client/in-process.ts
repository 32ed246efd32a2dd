/** Runs a client command in-process to avoid startup overhead. Not safe for concurrent use. */
import { PassThrough } from 'node:stream'
import type { Ended } from '@coracle/tooling-processes/program'
import { vi } from 'vitest'
import { runCommand } from '../../src/run-command.ts'

export async function runInProcess(args: readonly string[], input = ''): Promise<Ended> {
  const output = { stdout: '', stderr: '' }
  const listeners = process.listeners('SIGHUP')
  const spies = [
    vi.spyOn(process, 'stdin', 'get').mockReturnValue(new PassThrough().end(input) as never),
    ...(['stdout', 'stderr'] as const).map((name) =>
      vi.spyOn(process[name], 'write').mockImplementation((chunk, written?: unknown) => {
        output[name] += Buffer.from(chunk).toString('latin1')
        if (typeof written === 'function') written()
        return true
      }),
    ),
  ]
  try {
    return { code: await runCommand(args, { program: '' }), ...output }
  } finally {
    for (const spy of spies) spy.mockRestore()
    for (const added of process.listeners('SIGHUP'))
      if (!listeners.includes(added)) process.off('SIGHUP', added)
  }
}
