import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { Worker } from 'node:worker_threads'
import { withoutRejectedFlags, workerFlags } from './worker-flags.ts'

/**
 * Starts the worker thread. Throws if the worker script is missing, which usually means that the
 * application was bundled.
 */
export function spawnWorker(): Worker {
  const entry = locateEntry()
  if (!isAbsolute(entry) || !existsSync(entry))
    throw new Error(
      `the member was not started, because workerThread cannot find ${entry}. If the application ` +
        'is bundled, exclude the @coracle packages from the bundle and deploy them in ' +
        "node_modules (esbuild: '--external:@coracle/*', webpack: externals, Next.js: " +
        'serverExternalPackages), or remove the workerThread option',
    )
  const { NODE_OPTIONS = '', ...env } = process.env
  const execArgv = workerFlags(NODE_OPTIONS, process.execArgv)
  // Use an inline script, because some bundlers try to compile the file that `Worker` is given.
  const script = `import(${JSON.stringify(pathToFileURL(entry).href)})`
  const options = { eval: true, name: 'coracle-raft', env }
  try {
    return new Worker(script, { ...options, execArgv })
  } catch (error) {
    // In some Node.js versions, a flag such as `--use-system-ca` is process-wide. The error names it.
    const { code, message } = error as NodeJS.ErrnoException
    if (code !== 'ERR_WORKER_INVALID_EXEC_ARGV') throw error
    return new Worker(script, {
      ...options,
      execArgv: withoutRejectedFlags(execArgv, message),
    })
  }
}

function locateEntry(): string {
  // `import.meta.url` is replaced with a file path in the CommonJS build, and is undefined in some
  // bundles.
  const self = (import.meta.url as string | undefined) ?? ''
  // When this module runs from TypeScript source, the worker still runs the compiled script.
  if (self.endsWith('.ts'))
    return fileURLToPath(self).replace(/src.thread.main.spawn\.ts$/, 'dist/raft-worker.js')
  // File tracers, such as the one in Next.js, deploy the script only if they can evaluate its path,
  // so keep both expressions simple. They cannot evaluate `??`.
  return self.startsWith('file:')
    ? join(dirname(fileURLToPath(import.meta.url)), 'raft-worker.js')
    : join(dirname(import.meta.url || ''), 'raft-worker.js')
}
