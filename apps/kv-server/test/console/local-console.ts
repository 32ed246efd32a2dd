import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { builtProgram } from '../support/members.ts'

/** Runs `coracle console`. Disposal sends SIGINT and expects a clean exit. */
export async function startLocalConsole(
  flags: readonly string[],
): Promise<AsyncDisposable & { readonly url: string }> {
  const child = spawn(process.execPath, [builtProgram('main'), 'console', ...flags], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = once(child, 'exit')
  const stop = async (): Promise<void> => {
    child.kill('SIGINT')
    const [code] = await exited
    if (code !== 0) throw new Error(`coracle console ended with ${code}`)
  }
  for await (const line of createInterface({ input: child.stdout }))
    return { url: line.slice(line.indexOf('http:')), [Symbol.asyncDispose]: stop }
  throw new Error('coracle console printed no address')
}
