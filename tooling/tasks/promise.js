/**
 * At a release: promises every name that the packages offer now, and keeps data that this version
 * writes, for every later one to open.
 */
import { readFileSync } from 'node:fs'
import { run, vitest } from './steps.js'

// All packages share one version.
const { version } = JSON.parse(readFileSync('packages/raft-core/package.json', 'utf8'))
process.env.CORACLE_PROMISE = version
const names = await run(process.execPath, ['tooling/tasks/api.js', '--release'], 'inherit')
const data = await vitest(['--project', 'kv-server', '--project', 'replica', 'test/released-'])
if (!names.ok || !data.ok) process.exitCode = 1
