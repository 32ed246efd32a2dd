/** A process together with those that it has started, such as the running step of a shell script. */
import { spawn, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

export interface ProcessFamily extends Disposable {
  /** Returns whether any process was left. Signal 0 only asks. */
  kill(signal: NodeJS.Signals | 0): boolean
}

/** From SIGTERM to SIGKILL. */
export const GRACE_SECONDS = 5

/** Ends the group if its input ends without a line, as it does when this process is killed. */
const GUARD = `read -r _ || { kill -TERM -$0 && sleep ${GRACE_SECONDS} && kill -KILL -$0; }`

/** The process group that `pid` leads. Until disposal, it does not outlive this process. */
export function processGroup(pid: number): ProcessFamily {
  const guard = spawn('/bin/sh', ['-c', GUARD, String(pid)], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  // An image without a shell has no guard.
  guard.on('error', () => {}).stdin.on('error', () => {})
  return {
    kill: (signal) => kill(-pid, signal),
    [Symbol.dispose]() {
      guard.stdin.end('\n')
    },
  }
}

/** A process and its descendants. Those that were found once stay known after their parent has exited. */
export function processTree(pid: number): ProcessFamily {
  const known = new Set([pid])
  return {
    kill(signal) {
      const parents = listParents()
      // A set is iterated up to the items that are added meanwhile.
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
    // It is gone, or another user's and so out of reach.
    return false
  }
}

/** The parent of each process. Linux may have no `ps`; Windows has neither source. */
function listParents(): ReadonlyMap<number, number> {
  const lines =
    process.platform === 'linux'
      ? readdirSync('/proc').map(readIds).join('\n')
      : String(spawnSync('ps', ['-A', '-o', 'pid=', '-o', 'ppid=']).stdout)
  const pairs = lines.matchAll(/^ *(\d+) +(\d+)$/gm)
  return new Map(Array.from(pairs, ([, pid, parent]) => [Number(pid), Number(parent)]))
}

/** `pid ppid`; empty if the name is not that of a process, or no longer. */
function readIds(name: string): string {
  try {
    return readFileSync(`/proc/${Number(name)}/stat`, 'utf8').replace(/ \(.*\) \S( \d+).*/s, '$1')
  } catch {
    return ''
  }
}
