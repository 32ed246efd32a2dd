/** Process metrics with Prometheus's standard names. */
import { readdirSync, readFileSync } from 'node:fs'
import { performance } from 'node:perf_hooks'
import type { Registry } from 'prom-client'
import { counter, counters, gauge, gauges, type Sample } from './collect.ts'

export function processMetrics(registry: Registry): void {
  const startedAt = performance.timeOrigin / 1_000
  const cpu = { name: 'process_cpu_seconds_total', help: 'User and system CPU time in seconds.' }
  counter(registry, cpu, () => {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1e6
  })
  const memory = { name: 'process_resident_memory_bytes', help: 'Resident memory in bytes.' }
  gauge(registry, memory, () => process.memoryUsage.rss())
  const heap = { name: 'nodejs_heap_size_used_bytes', help: 'JavaScript heap usage in bytes.' }
  gauge(registry, heap, () => process.memoryUsage().heapUsed)
  gauge(
    registry,
    { name: 'process_start_time_seconds', help: 'Start time in seconds since 1970.' },
    () => startedAt,
  )
  optional(registry, ['process_open_fds', 'os_fd_used'], 'Open file descriptors.', openFiles)
  optional(
    registry,
    ['process_max_fds', 'os_fd_limit'],
    'Maximum number of open file descriptors.',
    () => readProcessLimit('open files'),
  )
  optional(registry, ['process_virtual_memory_bytes'], 'Virtual memory in bytes.', virtualMemory)
  optional(registry, ['process_virtual_memory_max_bytes'], 'Maximum virtual memory in bytes.', () =>
    readProcessLimit('address space'),
  )
  for (const [verb, field] of Object.entries({ receive: 'InOctets', transmit: 'OutOctets' })) {
    const help = `${field} of the network namespace of the process.`
    counters(registry, { name: `process_network_${verb}_bytes_total`, help }, () =>
      readTraffic(field),
    )
  }
}

/**
 * Reads a network byte counter. Linux has no per-process counters, so this returns the total for
 * the network namespace, as the Prometheus Go client does.
 */
function readTraffic(field: string): readonly Sample[] {
  try {
    const lines = readFileSync('/proc/self/net/netstat', 'utf8').match(/^IpExt:.*/gm) ?? []
    const [names = [], values = []] = lines.map((line) => line.split(' '))
    return names.includes(field) ? [[Number(values[names.indexOf(field)])]] : []
  } catch {
    return []
  }
}

/** Registers gauges that are omitted if the operating system does not provide a value. */
function optional(
  registry: Registry,
  names: readonly string[],
  help: string,
  read: () => number | null,
): void {
  for (const name of names)
    gauges(registry, { name, help }, () => {
      const value = read()
      return value === null ? [] : [[value] satisfies Sample]
    })
}

function openFiles(): number | null {
  try {
    return readdirSync('/proc/self/fd').length
  } catch {
    return null
  }
}

function virtualMemory(): number | null {
  try {
    // Skip the program name, which is in parentheses and may contain any character (see proc(5)).
    const fields = readFileSync('/proc/self/stat', 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ')
    return Number(fields[VIRTUAL_MEMORY])
  } catch {
    return null
  }
}

/**
 * The position of `vsize` in `/proc/self/stat`, counting from the first field after the program
 * name.
 */
const VIRTUAL_MEMORY = 20
/** The value that Go programs report for "unlimited". */
const UNLIMITED = 2 ** 64

/** Reads a soft limit from `/proc/self/limits`. Returns null if it is unavailable. */
export function readProcessLimit(name: string): number | null {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8')
    const [, soft] = new RegExp(`^Max ${name}\\s+(\\d+|unlimited)`, 'm').exec(limits) ?? []
    if (soft === undefined) return null
    return soft === 'unlimited' ? UNLIMITED : Number(soft)
  } catch {
    return null
  }
}
