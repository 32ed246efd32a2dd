/** The log of a member: JSON lines with etcd's field names, or readable text. */
import { fstatSync, openSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { isatty } from 'node:tty'
import pc from 'picocolors'
import { type DestinationStream, type Logger, pino } from 'pino'
import { UsageError } from '../arguments/usage.ts'
import type { LogLevel } from './levels.ts'

export type Log = Logger

export interface LogOptions {
  readonly level: LogLevel
  /** Empty: readable text on a terminal, JSON otherwise. */
  readonly format: 'json' | 'console' | ''
  /** `default` and `stderr`, `stdout`, or paths of files. Default: stderr. */
  readonly outputs?: readonly string[]
}

/** A log with its outputs. */
export interface OpenLog {
  readonly log: Log
  /** Waits for a write that is under way, which `flush` would overtake. Gives up after a second. */
  readonly settle: () => Promise<void>
  /** Writes buffered lines, before the process exits. */
  readonly flush: () => void
  /** Prints a text to outputs that are terminals. */
  readonly tell: (text: string) => void
}

const SETTLE_MS = 1_000

/** Throws a {@link UsageError} if a file is not writable. */
export function openLog({ level, format, outputs = ['stderr'] }: LogOptions): OpenLog {
  const targets = [...new Set(outputs.map((output) => resolveOutput(output)))]
  const streams = targets.map((target) => {
    const isTerminal = format === '' && typeof target === 'number' && isatty(target)
    const formatted = isTerminal ? terminalLine : format === 'console' ? consoleLine : jsonLine
    const prefix = isJournal(target) ? syslogPrefix : () => ''
    return { stream: openOutput(target), isTerminal, formatted, prefix }
  })
  const writing = new Set<DestinationStream>()
  for (const { stream } of streams) {
    const end = (): boolean => writing.delete(stream)
    stream.on('drain', end).on('error', end)
  }
  const destination: DestinationStream = {
    write(line) {
      for (const { stream, formatted, prefix } of streams) {
        writing.add(stream)
        stream.write(prefix(line) + formatted(line))
      }
    },
  }
  return {
    log: createLog(level, destination),
    async settle() {
      for (let ms = 0; writing.size > 0 && ms < SETTLE_MS; ms++) await setTimeout(1)
    },
    flush: () => streams.forEach(({ stream }) => stream.flushSync()),
    tell(text) {
      for (const { stream, isTerminal } of streams) if (isTerminal) stream.write(text)
    },
  }
}

/** An open file descriptor, or a path. systemd's journal collects stderr. */
function resolveOutput(output: string): number | string {
  if (output === 'stdout') return 1
  return ['default', 'stderr', 'systemd/journal'].includes(output) ? 2 : output
}

/** A child process inherits `$JOURNAL_STREAM` even if its output goes elsewhere (systemd.exec(5)). */
function isJournal(target: number | string): boolean {
  const journal = process.env['JOURNAL_STREAM']
  if (journal === undefined || typeof target !== 'number') return false
  const { dev, ino } = fstatSync(target, { bigint: true })
  return journal === `${dev}:${ino}`
}

/** The journal takes the prefix off, and keeps it as the priority of the line (sd-daemon(3)). */
function syslogPrefix(line: string): string {
  return `<${PRIORITIES[parseLine(line).level] ?? PRIORITIES['info']}>`
}

const PRIORITIES: Readonly<Record<string, number>> = {
  debug: 7,
  info: 6,
  warn: 4,
  error: 3,
  fatal: 2,
}

function openOutput(target: number | string): ReturnType<typeof pino.destination> {
  try {
    const fd = typeof target === 'number' ? target : openSync(target, 'a', 0o600)
    // Asynchronous: a slow reader of the log must not block the member.
    const stream = pino.destination({ fd, sync: false })
    // A closed pipe must not stop the member.
    stream.on('error', () => {})
    return stream
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    throw new UsageError(`--log-outputs: ${why}`)
  }
}

export function createLog(level: LogLevel, destination: DestinationStream): Log {
  return pino(
    {
      // pino has no level panic; nothing is logged at it.
      level: level === 'panic' ? 'fatal' : level,
      base: null,
      messageKey: 'msg',
      timestamp: () => `,"ts":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
    },
    destination,
  )
}

function jsonLine(line: string): string {
  return line
}

/** Time, level, message, and the other fields as `key=value`. */
function consoleLine(line: string): string {
  const { ts, level, msg, fields } = parseLine(line)
  return `${ts} ${level.toUpperCase().padEnd(5)} ${msg}${fields}\n`
}

/** Time of day, message and fields; the level only from warnings on. */
function terminalLine(line: string): string {
  const { ts, level, msg, fields } = parseLine(line)
  const time = new Date(ts).toLocaleTimeString('en-GB')
  const [paint, prefix] = PAINTS[level] ?? [pc.red, `${level}: `]
  return `${pc.dim(time)}  ${paint(prefix + msg)}${fields && pc.dim(fields)}\n`
}

const PAINTS: Readonly<Record<string, readonly [(text: string) => string, string]>> = {
  debug: [pc.dim, ''],
  info: [String, ''],
  warn: [pc.yellow, 'warning: '],
}

function parseLine(line: string): Readonly<Record<'ts' | 'level' | 'msg' | 'fields', string>> {
  const { ts, level, msg, ...rest } = JSON.parse(line) as Record<string, unknown>
  const fields = Object.entries(rest).map(
    ([key, value]) => ` ${key}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
  )
  return { ts: String(ts), level: String(level), msg: String(msg), fields: fields.join('') }
}
