/** Sends signals to a process and its descendants. */
import { spawn, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

export interface ProcessFamily extends Disposable {
  /**
   * Sends a signal to the process and its descendants. Returns false if they have all exited. Use
   * signal 0 to check whether any are still running.
   */
  kill(signal: NodeJS.Signals | 0): boolean
}

/** Grace period between SIGTERM and SIGKILL. */
export const GRACE_SECONDS = 5

/**
 * A watchdog script that kills the child's process group if the CLI crashes. On a clean exit, the
 * CLI writes a newline to the watchdog's stdin. EOF without a newline therefore indicates a crash.
 */
const GUARD = `read -r _ || { kill -TERM -$0 && sleep ${GRACE_SECONDS} && kill -KILL -$0; }`

/**
 * Returns a handle for signalling the process group of `pid`. If the current process dies without
 * disposing of the handle, a watchdog kills the group.
 */
export function processGroup(pid: number): ProcessFamily {
  const guard = spawn('/bin/sh', ['-c', GUARD, String(pid)], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  // Continue without the watchdog if the container image has no shell.
  guard.on('error', () => {}).stdin.on('error', () => {})
  return {
    kill: (signal) => kill(-pid, signal),
    [Symbol.dispose]() {
      guard.stdin.end('\n')
    },
  }
}

/** Tracks a process and its descendants. A descendant remains tracked after its parent exits. */
export function processTree(pid: number): ProcessFamily {
  const known = new Set([pid])
  return {
    kill(signal) {
      // Windows has no signals. It can only terminate a tree, and only while its root is running.
      if (process.platform === 'win32' && signal !== 0 && known.has(pid) && kill(pid, 0))
        spawnSync('taskkill', ['/F', '/T', '/PID', String(pid)])
      const parents = listParents()
      // Set iteration also visits items added during the loop.
      for (const member of known) {
        for (const [each, parent] of parents) if (parent === member) known.add(each)
        if (!kill(member, signal)) known.delete(member)
      }
      return known.size > 0
    },
    [Symbol.dispose]() {},
  }
}

function kill(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal)
  } catch {
    // The process has exited or belongs to another user.
    return false
  }
}

/**
 * Maps each PID to its parent PID. Uses /proc on Linux, where `ps` may be missing. Empty on
 * Windows.
 */
function listParents(): ReadonlyMap<number, number> {
  const lines =
    process.platform === 'linux'
      ? readdirSync('/proc').map(readIds).join('\n')
      : String(spawnSync('ps', ['-A', '-o', 'pid=', '-o', 'ppid=']).stdout)
  const pairs = lines.matchAll(/^ *(\d+) +(\d+)$/gm)
  return new Map(Array.from(pairs, ([, pid, parent]) => [Number(pid), Number(parent)]))
}

/** Returns `pid ppid` for a /proc entry, or an empty string if it is not a live process. */
function readIds(name: string): string {
  try {
    return readFileSync(`/proc/${Number(name)}/stat`, 'utf8').replace(/ \(.*\) \S( \d+).*/s, '$1')
  } catch {
    return ''
  }
}
