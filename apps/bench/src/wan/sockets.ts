import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import type { Socket } from 'node:net'

/**
 * Finds the process at the other end of a loopback connection, and returns its index in `pids` or
 * -1. Works with any peer protocol, but only on Linux.
 */
export function findCaller(accepted: Socket, pids: readonly number[]): number {
  const ends = [accepted.remotePort, accepted.localPort]
    .map((port = 0) => `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`)
    .join(' ')
  const lines = readFileSync('/proc/net/tcp', 'latin1').split('\n')
  const columns = lines
    .find((line) => line.includes(ends))
    ?.trim()
    .split(/ +/)
  return pids.findIndex((pid) => listOpenFiles(pid).includes(`socket:[${columns?.[9]}]`))
}

function listOpenFiles(pid: number): readonly string[] {
  const directory = `/proc/${pid}/fd`
  return unlessClosed(() => readdirSync(directory)).flatMap((descriptor) =>
    unlessClosed(() => [readlinkSync(`${directory}/${descriptor}`)]),
  )
}

/** Ignores errors caused by files closing or processes exiting during the scan. */
function unlessClosed(read: () => readonly string[]): readonly string[] {
  try {
    return read()
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ESRCH' || code === 'EACCES') return []
    throw error
  }
}
