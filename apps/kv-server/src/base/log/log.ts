/** The member's logger. Writes JSON lines with etcd's field names, or human-readable text. */
import { hexEscaped } from '@coracle/etcd-protocol/internal'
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
  /**
   * The log format. If empty, the logger writes text to terminals and JSON to all other outputs.
   */
  readonly format: 'json' | 'console' | ''
  /** Each output is `default`, `stderr`, `stdout` or a file path. Default: stderr. */
  readonly outputs?: readonly string[]
}

/** A logger and the functions that control its outputs. */
export interface OpenLog {
  readonly log: Log
  /** Waits up to a second for in-flight writes. Call before `flush` to keep lines in order. */
  readonly settle: () => Promise<void>
  /** Flushes buffered lines synchronously. Call before the process exits. */
  readonly flush: () => void
  /** Prints text to terminal outputs only. */
  readonly printHint: (text: string) => void
}

const SETTLE_MS = 1_000

/**
 * Opens the log outputs and creates the logger. Throws a {@link UsageError} if a log file is not
 * writable.
 */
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
    printHint(text) {
      for (const { stream, isTerminal } of streams) if (isTerminal) stream.write(text)
    },
  }
}

/** Resolves an output name to a file descriptor or path. The systemd journal reads from stderr. */
function resolveOutput(output: string): number | string {
  if (output === 'stdout') return 1
  return ['default', 'stderr', 'systemd/journal'].includes(output) ? 2 : output
}

/**
 * Whether the output is connected to the systemd journal. The presence of `$JOURNAL_STREAM` is not
 * enough, because a child process inherits the variable even if its output is redirected
 * (systemd.exec(5)).
 */
function isJournal(target: number | string): boolean {
  const journal = process.env['JOURNAL_STREAM']
  if (journal === undefined || typeof target !== 'number') return false
  const { dev, ino } = fstatSync(target, { bigint: true })
  return journal === `${dev}:${ino}`
}

/**
 * Returns the syslog priority prefix for a log line, such as `<4>` for a warning. journald uses the
 * prefix as the line's priority (sd-daemon(3)).
 */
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
    // Write asynchronously, so that a slow log consumer cannot block the member.
    const stream = pino.destination({ fd, sync: false })
    // Ignore write errors, so that a broken log pipe does not crash the server.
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
      // pino has no `panic` level, and the server never logs at that level.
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

/** Formats the timestamp, level and message, followed by the other fields as `key=value`. */
function consoleLine(line: string): string {
  const { ts, level, msg, fields } = parseLine(line)
  return `${ts} ${level.toUpperCase().padEnd(5)} ${msg}${fields}\n`
}

/** Formats the local time, message and fields. The level is shown only for warnings and above. */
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
  // Only the final error has several lines.
  const lines = level === 'fatal' ? String(msg).split('\n') : [String(msg)]
  const message = lines.map(escapeControls).join('\n')
  return {
    ts: String(ts),
    level: String(level),
    msg: message,
    fields: escapeControls(fields.join('')),
  }
}

/** Text from clients and peers must not be able to forge a line or control a terminal. */
function escapeControls(text: string): string {
  return text.replaceAll(/\p{Cc}/gu, (character) => hexEscaped(character))
}
