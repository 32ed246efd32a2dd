import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { Worker } from 'node:worker_threads'

const ENTRY = 'raft-worker.js'

/**
 * Starts the worker thread. Throws if the worker script is missing, which usually means that the
 * application was bundled.
 */
export function spawnWorker(): Worker {
  // `import.meta.url` is replaced with a file path in the CommonJS build, and is undefined in some
  // bundles.
  const self = (import.meta.url as string | undefined) ?? ''
  const directory = dirname(self.startsWith('file:') ? fileURLToPath(self) : self)
  // When this module runs from TypeScript source, the worker still runs the compiled script in
  // `dist`, and does not inherit the TypeScript loader flags.
  const isSource = self.endsWith('.ts')
  const entry = join(directory, isSource ? '../../../dist' : '', ENTRY)
  if (self === '' || !existsSync(entry))
    throw new Error(
      `the member was not started, because workerThread cannot find ${entry}. If the application ` +
        'is bundled, exclude the @coracle packages from the bundle and deploy them in ' +
        "node_modules (esbuild: '--external:@coracle/*', webpack: externals, Next.js: " +
        'serverExternalPackages), or remove the workerThread option',
    )
  // Load the file from an inline script. A worker inherits the process's flags, and Node.js rejects
  // a file entry point if `--input-type` is set. The inline script is valid as both CommonJS and an
  // ES module.
  const script = `import(${JSON.stringify(pathToFileURL(entry).href)})`
  return new Worker(script, { eval: true, name: 'coracle-raft', ...(isSource && { execArgv: [] }) })
}
