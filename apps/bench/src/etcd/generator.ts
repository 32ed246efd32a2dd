import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { buildGoProgram } from '../go-program.ts'
import { runClients } from './node-clients.ts'
import type { DataSetLoad, Generator, Load, Measured } from './load.ts'

type GoClient = Generator<Load | DataSetLoad> & { readonly isGo: true }

/**
 * Returns a load generator that uses etcd's Go client. If the Go build fails, falls back to Node.js
 * clients, which use several times more CPU.
 */
export async function loadGenerator(): Promise<GoClient | (Generator & { readonly isGo: false })> {
  try {
    return await goClient()
  } catch (error) {
    const name = `clients on grpc-js (${error instanceof Error ? error.message : String(error)})`
    return { name, isGo: false, run: runClients, async [Symbol.asyncDispose]() {} }
  }
}

/** Builds etcd's Go client. */
export async function goClient(): Promise<GoClient> {
  const program = await buildGoProgram('go-client')
  return {
    name: 'etcd’s Go client',
    isGo: true,
    run: async (load) => JSON.parse(await output(program.path, flagsOf(load))) as Measured,
    [Symbol.asyncDispose]: () => program[Symbol.asyncDispose](),
  }
}

/** Converts fields to flags, e.g. `valueBytes` to `--value-bytes`. */
function flagsOf(load: Load | DataSetLoad): readonly string[] {
  return Object.entries(load).map(
    ([name, value]) => `--${name.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}=${String(value)}`,
  )
}

async function output(program: string, args: readonly string[]): Promise<string> {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  let text = ''
  child.stdout.on('data', (chunk: Buffer) => (text += chunk.toString()))
  const [code] = (await once(child, 'close')) as [number | null]
  if (code !== 0) throw new Error(`${program} exited with code ${code}`)
  return text
}
