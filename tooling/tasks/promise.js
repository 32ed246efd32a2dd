/**
 * `pnpm promise`, at a release: records what every later version must keep working. That is every name
 * that the packages export now, and a sample of each kind of data that this version writes.
 */
import { readFileSync } from 'node:fs'
import { run, vitest } from './steps.js'

// All packages share one version.
const { version } = JSON.parse(readFileSync('packages/raft-core/package.json', 'utf8'))
const projects = ['kv-server', 'cluster', 'replica', 'tables', 'embedded', 'backup']
const testData = () => vitest([...projects.map((name) => `--project=${name}`), 'test/released-'])

const names = await run(process.execPath, ['tooling/tasks/api.js', '--release'], 'inherit')
// With this variable, the tests of released data write a new sample. Only their next run opens it.
process.env.CORACLE_PROMISE = version
const written = await testData()
delete process.env.CORACLE_PROMISE
const data = written.ok ? await testData() : written
if (!names.ok || !data.ok) process.exitCode = 1
