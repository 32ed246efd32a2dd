import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { Worker } from 'node:worker_threads'

const ENTRY = 'raft-worker.js'

/** Starts the worker thread. Throws if a bundler has separated this module from its entry point. */
export function spawnWorker(): Worker {
  // This is a path in the CommonJS build, and undefined in some bundles.
  const self = (import.meta.url as string | undefined) ?? ''
  const directory = dirname(self.startsWith('file:') ? fileURLToPath(self) : self)
  // Under the `@coracle/source` condition, the worker runs the build, without TypeScript flags.
  const isSource = self.endsWith('.ts')
  const entry = join(directory, isSource ? '../../../dist' : '', ENTRY)
  if (self === '' || !existsSync(entry))
    throw new Error(
      `the member was not started, because workerThread cannot find ${entry}. If the application ` +
        'is bundled, exclude the @coracle packages from the bundle and deploy them in ' +
        "node_modules (esbuild: '--external:@coracle/*', webpack: externals, Next.js: " +
        'serverExternalPackages), or remove the workerThread option',
    )
  // A worker inherits the flags of the process, and cannot start from a file under `--input-type`.
  // This script is valid as both CommonJS and an ES module.
  const script = `import(${JSON.stringify(pathToFileURL(entry).href)})`
  return new Worker(script, { eval: true, name: 'coracle-raft', ...(isSource && { execArgv: [] }) })
}
