/** Generates the API reference, the playground and the copies of linked files. */
import { execFileSync } from 'node:child_process'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writeApi } from './api.js'
import { copyLinkedFiles } from './copies.js'
import { COPIES, ROOT, SITE } from './routes.js'

for (const folder of ['public', COPIES])
  rmSync(join(SITE, folder), { recursive: true, force: true })
cpSync(join(ROOT, 'apps/console/src/icon.svg'), join(SITE, 'public/icon.svg'))
execFileSync(process.execPath, [
  join(ROOT, 'apps/playground/build.js'),
  join(SITE, 'public/playground'),
  '/',
])
copyLinkedFiles()
await writeApi()
