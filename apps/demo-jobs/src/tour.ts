/**
 * Runs main.ts several times in a temporary directory to show that jobs survive restarts. If
 * arguments are given, forwards them to a single run instead.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

if (process.argv.length > 2) {
  const [directory = '', ...command] = process.argv.slice(2)
  if (
    /^(-|(add|take|finish)$)/.test(directory) ||
    !/^((add|take|finish) .+)?$/.test(command.join(' '))
  ) {
    console.error('Usage: pnpm demo:jobs [DIRECTORY [add TEXT | take WORKER | finish ID]]')
    process.exitCode = 1
  } else await import('./main.ts')
} else {
  const directory = mkdtempSync(join(tmpdir(), 'demo-jobs-'))
  try {
    console.log('Each command restarts three nodes, which recover the job table from disk.')
    for (const command of ['add paint the boat', 'add buy oars', 'take worker-1']) {
      console.log(`\n> ${command}`)
      const args = [join(import.meta.dirname, 'main.js'), directory, command]
      execFileSync(process.execPath, args, { stdio: 'inherit' })
    }
  } finally {
    rmSync(directory, { recursive: true })
  }
}
