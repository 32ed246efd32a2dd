/** Process and disk usage statistics. */
import { execFile } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { promisify } from 'node:util'

/** The resident memory, in bytes. `VmHWM` selects its peak. */
export async function memoryOf(pid: number, field: 'VmRSS' | 'VmHWM' = 'VmRSS'): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8')
  const [, kibibytes] = new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status) ?? []
  if (kibibytes === undefined) throw new Error(`process ${pid} has no ${field}`)
  return Number(kibibytes) * 1_024
}

/** Returns user plus system CPU time, with a resolution of 10 ms. */
export async function cpuMsOf(pid: number): Promise<number> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8')
  // Skip the parenthesized process name, which may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[11]) + Number(fields[12])) * 10
}

/**
 * Returns CPU time from the scheduler's nanosecond counters. Unlike {@link cpuMsOf}, it excludes
 * threads that have exited.
 */
export async function preciseCpuMsOf(pid: number): Promise<number> {
  const threads = await readdir(`/proc/${pid}/task`)
  const stats = await Promise.all(
    threads.map((id) => readFile(`/proc/${pid}/task/${id}/schedstat`, 'utf8')),
  )
  return stats.reduce((total, stat) => total + Number.parseInt(stat, 10), 0) / 1e6
}

/** Returns the total bytes written to disk by the process. */
export async function writtenBytesOf(pid: number): Promise<number> {
  const io = await readFile(`/proc/${pid}/io`, 'utf8')
  return Number(/^write_bytes: (\d+)$/m.exec(io)?.[1])
}

/** The allocated size of a directory. */
export async function diskBytesOf(directory: string): Promise<number> {
  // `du` fails if a file is deleted during the scan, but still prints the total.
  const { stdout } = await promisify(execFile)('du', ['-sk', directory]).catch(
    (failure: { readonly stdout: string }) => failure,
  )
  return Number.parseInt(stdout, 10) * 1_024
}
