/**
 * Builds and runs the container image, using Docker if available and emulating the Dockerfile
 * otherwise.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Image, imageOf } from '../support/dockerfile.ts'
import { WITH_REGISTRY } from '../support/registry.ts'

const REPOSITORY = join(import.meta.dirname, '../../../..')
const DOCKERFILE = 'apps/kv-server/deploy/Dockerfile'
const BUILDING_MS = 900_000
const hasEngine = spawnSync('docker', ['info']).status === 0
/** Emulation requires root and mount namespaces. */
const hasNamespaces = process.platform === 'linux' && process.getuid?.() === 0

/**
 * A smoke test that runs inside the container. It starts the server, waits for the health check,
 * writes and reads a key, and stops the server.
 */
const VISIT = `
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { statSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'

const [[program, ...args], [check, ...asked], signal] = JSON.parse(process.argv[1])
const member = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] })
const ended = once(member, 'exit')
const isWell = () =>
  new Promise((resolve) => execFile(check, asked, (error) => resolve(error === null)))
while (member.exitCode === null && !(await isWell()));
const call = async (method, body) => {
  const url = 'http://localhost:2379/v3/kv/' + method
  return (await fetch(url, { method: 'POST', body: JSON.stringify(body) })).json()
}
const key = btoa('greeting')
await call('put', { key, value: btoa('hello') })
const { kvs } = await call('range', { key })
member.kill(signal)
const [exitCode] = await ended
// A configuration file replaces the variables of the image.
writeFileSync('.config.yaml', 'name: configured')
const configured = spawn(program, ['--config-file=.config.yaml'], { stdio: ['ignore', 'ignore', 'inherit'] })
while (!(await isWell())) if (configured.exitCode !== null) process.exit(1)
configured.kill(signal)
await once(configured, 'exit')
if (await isWell()) throw new Error('a stopped member passes the health check')
const { mode } = statSync(process.env.ETCD_DATA_DIR)
const names = [['etcd', '--version'], ['--version'], ['version']].map((words) =>
  execFileSync(program, words, { encoding: 'utf8' }).split(/[ :]/)[0])
const { username } = userInfo()
console.log(JSON.stringify({ value: atob(kvs[0].value), exitCode, mode: (mode & 0o777).toString(8), username, names }))
`

function visit({ entryPoint, command, healthCheck, stopSignal }: Image): readonly string[] {
  const asked = JSON.stringify([[...entryPoint, ...command], healthCheck, stopSignal])
  return ['node', '--input-type=module', '--eval', VISIT, asked]
}

function runByDocker(image: Image): string {
  const options = { cwd: REPOSITORY, encoding: 'utf8', stdio: 'pipe' } as const
  const id = execFileSync('docker', ['build', '--quiet', '--file', DOCKERFILE, '.'], options).trim()
  return execFileSync('docker', ['run', '--rm', id, ...visit(image)], options)
}

/** Builds and runs the image without Docker, in temporary mount, PID and network namespaces. */
function runBySteps(image: Image): string {
  const scratch = mkdtempSync(join(tmpdir(), 'coracle-image-'))
  const script = `{ ${image.script}\n } >&2
    exec unshare --net sh -c 'ip link set lo up; exec "$@"' sh ${image.run} "$@"`
  try {
    const own = ['--mount', '--pid', '--fork', '--kill-child', '--mount-proc']
    return execFileSync('unshare', [...own, 'sh', '-c', script, 'sh', ...visit(image)], {
      encoding: 'utf8',
      // Capture stderr so that it appears in the error message.
      stdio: 'pipe',
      env: {
        ...WITH_REGISTRY,
        scratch,
        context: REPOSITORY,
        ignored: join(REPOSITORY, `${DOCKERFILE}.dockerignore`),
      },
    })
  } finally {
    rmSync(scratch, { recursive: true })
  }
}

test.runIf(hasEngine || hasNamespaces)(
  `the container runs the server as a non-root user (${hasEngine ? 'in Docker' : 'without an engine'})`,
  () => {
    const image = imageOf(readFileSync(join(REPOSITORY, DOCKERFILE), 'utf8'))
    const seen = hasEngine ? runByDocker(image) : runBySteps(image)
    expect(JSON.parse(seen)).toEqual({
      value: 'hello',
      exitCode: 0,
      mode: '700',
      username: 'node',
      names: ['coracle', 'coracle', 'coracle'],
    })
  },
  BUILDING_MS,
)
