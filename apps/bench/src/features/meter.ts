export interface Usage {
  /** Of all threads. */
  readonly cpuMs: number
  /** The longest iteration of the event loop. */
  readonly turnMs: number
  /** The peak growth of the resident set. */
  readonly mebibytes: number
}

const toMs = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1_000
/** Node 20 cannot tell the threads apart, so a turn there includes the work of other threads. */
const threadCpuUsage: () => NodeJS.CpuUsage =
  Reflect.get(process, 'threadCpuUsage') ?? process.cpuUsage.bind(process)

/** Measures this process until `stop` is called. A turn excludes the time that it waited for a core. */
export function startMeter(): { stop(): Usage } {
  const start = { cpu: process.cpuUsage(), bytes: process.memoryUsage.rss() }
  const read = () => ({ cpuMs: toMs(threadCpuUsage()), clockMs: performance.now() })
  let last = read()
  let turnMs = 0
  let bytes = start.bytes
  const timer = setInterval(() => {
    const now = read()
    turnMs = Math.max(turnMs, Math.min(now.cpuMs - last.cpuMs, now.clockMs - last.clockMs))
    bytes = Math.max(bytes, process.memoryUsage.rss())
    last = now
  }, 2)
  return {
    stop() {
      clearInterval(timer)
      const cpuMs = toMs(process.cpuUsage(start.cpu))
      return { cpuMs, turnMs, mebibytes: (bytes - start.bytes) / 2 ** 20 }
    },
  }
}
