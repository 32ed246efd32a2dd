/** Detects certificate file renewals. */
import { stat } from 'node:fs/promises'

interface ReloadOptions {
  /** Reloads the files. If the call fails, the watcher retries at every poll. */
  readonly reload: () => Promise<void>
  /** Called when a reload fails, at most once per change to the files. */
  readonly onError: (error: unknown) => void
  /** Polling interval in milliseconds. Default 1,000. */
  readonly intervalMs?: number
}

export interface FileWatcher {
  /**
   * Starts polling. Dispose the returned object to stop. The timer does not keep the process alive.
   */
  start(options: ReloadOptions): Disposable
}

/**
 * Watches files for changes. Call it before first reading the files, so that no change is missed.
 * It uses polling because Kubernetes updates mounted secrets by swapping a symlink, which
 * `fs.watch` does not detect.
 */
export async function fileWatcher(files: readonly string[]): Promise<FileWatcher> {
  let loaded = await versionOf(files)
  let failed: string | undefined
  return {
    start({ reload, onError, intervalMs = 1_000 }) {
      let isStopped = false
      const poll = async (): Promise<void> => {
        const version = await versionOf(files)
        if (isStopped || version === loaded) return
        try {
          await reload()
          loaded = version
        } catch (error) {
          if (version !== failed) onError(error)
          failed = version
        }
      }
      // eslint-disable-next-line no-restricted-globals -- real files are never simulated, and Environment cannot unref
      const timer = setTimeout(() => {
        poll()
          .finally(() => isStopped || timer.refresh())
          .catch(onError)
      }, intervalMs).unref()
      return {
        [Symbol.dispose]() {
          isStopped = true
          clearTimeout(timer)
        },
      }
    },
  }
}

/**
 * Returns a string that changes whenever one of the files changes. Does not throw if a file is
 * unreadable, because `reload` reports that error. Pipes, such as `<(command)`, are ignored because
 * they can be read only once.
 */
async function versionOf(files: readonly string[]): Promise<string> {
  const versions = files.map((file) =>
    stat(file).then((stats) => stats.isFile() && [stats.ino, stats.size, stats.mtimeMs], String),
  )
  return JSON.stringify(await Promise.all(versions))
}
