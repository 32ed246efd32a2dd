/**
 * Runs a program and kills it when the test finishes. Not exported from index.ts, because it
 * depends on Vitest.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { until } from '@coracle/tooling-test-support'
import { onTestFinished } from 'vitest'

export interface Ended {
  readonly code: number | null
  /** Decoded as Latin-1 to preserve binary output. */
  readonly stdout: string
  readonly stderr: string
}

export interface Program {
  readonly child: ChildProcessWithoutNullStreams
  readonly ended: Promise<Ended>
  /** Waits until stdout contains `text`, then returns all stdout received so far. */
  printed(text: string): Promise<string>
}

export function startProgram(
  file: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Program {
  // Pass on the variables set by isolate-aws.js, which prevent the AWS SDK from using real
  // credentials or the instance metadata service.
  const aws = Object.entries(process.env).filter(([name]) => name.startsWith('AWS_'))
  const child = spawn(file, args, {
    env: { PATH: process.env['PATH'], ...Object.fromEntries(aws), ...env },
  })
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('latin1').on('data', (text: string) => (output[name] += text))
  onTestFinished(() => {
    child.kill('SIGKILL')
  })
  return {
    child,
    ended: once(child, 'close').then(() => ({ code: child.exitCode, ...output })),
    printed: (text) =>
      until(`${args.join(' ')} prints ${text}`, async () =>
        output.stdout.includes(text) ? output.stdout : null,
      ),
  }
}
