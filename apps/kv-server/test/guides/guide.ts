/** Extracts and runs commands from the documentation. */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { builtProgram } from '../support/members.ts'

/** Defines `coracle` as a shell function. */
export const CORACLE: string = `coracle() { "${process.execPath}" "${builtProgram('main')}" "$@"; }`

export function pageOf(name: string): string {
  return readFileSync(new URL(`../../../docs/${name}.md`, import.meta.url), 'utf8')
}

/** Returns the code blocks on a documentation page, in order. */
export function blocksOf(name: string, language = 'sh'): readonly string[] {
  return [...pageOf(name).matchAll(/^ *```(\w*)\n(.*?)^ *```$/gms)]
    .filter(([, tag]) => tag === language)
    .map(([, , block = '']) => block)
}

/** Returns the shell commands on a documentation page, with continuation lines joined. */
export function commandsOf(name: string): readonly string[] {
  return blocksOf(name).flatMap((block) =>
    block
      .replaceAll(/\\\n\s*/g, '')
      .trim()
      .split(/\n\s*/),
  )
}

/** Runs a shell command and returns its output. Rejects if the command fails. */
export function shell(command: string, cwd: string, input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, ETCDCTL_API: '3' }
    const child = spawn('sh', ['-ec', command], { cwd, env })
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => (output += chunk.toString()))
    child.once('close', (code) =>
      code === 0 ? resolve(output) : reject(new Error(`${command}\n${output}`)),
    )
    // Ignore EPIPE, because the command may exit without reading stdin.
    child.stdin.on('error', () => {})
    child.stdin.end(input)
  })
}
