/**
 * Exits with the right command if pnpm has not installed the workspace. `npm install` succeeds in a
 * clone, but installs only the server's dependencies.
 */
import { existsSync } from 'node:fs'

if (!existsSync(new URL('../../node_modules/@coracle/tooling-vitest', import.meta.url))) {
  const script = process.env.npm_lifecycle_event ?? 'install'
  console.error(`Coracle is a pnpm workspace. Run this instead:\n\n  npx -y pnpm@12 ${script}\n`)
  process.exit(1)
}
