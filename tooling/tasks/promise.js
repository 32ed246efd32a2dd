/**
 * `pnpm promise`, at a release: records what every later version must keep working. That is every name
 * that the packages export now, and a sample of each kind of data that this version writes.
 */
import { readFileSync } from 'node:fs'
import { run, vitest } from './steps.js'

// All packages share one version.
const { version } = JSON.parse(readFileSync('packages/raft-core/package.json', 'utf8'))
// With this variable, the tests of released data write a new sample before they open all samples.
process.env.CORACLE_PROMISE = version
const names = await run(process.execPath, ['tooling/tasks/api.js', '--release'], 'inherit')
const data = await vitest(['--project', 'kv-server', '--project', 'replica', 'test/released-'])
if (!names.ok || !data.ok) process.exitCode = 1
