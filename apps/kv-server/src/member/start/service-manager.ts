/** Notifies systemd of readiness, liveness and shutdown (sd_notify(3)), as etcd does. */
import { getSystemErrorName } from 'node:util'
import { capDelay } from '@coracle/raft-core/internal'
import type { Log } from '../../base/log/log.ts'

/**
 * Sends a notification. Returns false if the receive buffer is full and the caller should retry.
 * Throws if the socket is unusable.
 */
type Send = (state: string) => boolean

const RETRY_MS = 100

export interface ServiceManager {
  /** Reports that startup is complete. */
  ready(): void
  stopping(): void
}

/**
 * Connects to systemd's notification socket, and starts sending watchdog pings if the unit requires
 * them. Returns a no-op implementation if NOTIFY_SOCKET is unset.
 */
export async function openServiceManager(log: Log): Promise<ServiceManager> {
  const { env } = process
  const address = env['NOTIFY_SOCKET'] ?? ''
  if (address === '') return { ready() {}, stopping() {} }
  const send = await openSocket(address).catch((error: unknown) => () => {
    throw error
  })
  const warn = (error: unknown): void => {
    const why = error instanceof Error ? error.message : String(error)
    log.warn(`failed to notify systemd: ${why}; a unit with Type=exec needs no notification`)
  }
  const notify = (state: string): void => {
    try {
      if (!send(state)) setTimeout(() => notify(state), RETRY_MS).unref()
    } catch (error) {
      warn(error)
    }
  }
  // Keep pinging until the process exits, so that a slow shutdown does not trigger the watchdog.
  const watchdogMs = parseWatchdogTimeout(env)
  if (watchdogMs !== null) setInterval(() => notify('WATCHDOG=1'), capDelay(watchdogMs / 2)).unref()
  return { ready: () => notify('READY=1'), stopping: () => notify('STOPPING=1') }
}

/** Returns the watchdog timeout in milliseconds, or null if the watchdog is disabled. */
function parseWatchdogTimeout({ WATCHDOG_USEC, WATCHDOG_PID }: NodeJS.ProcessEnv): number | null {
  const isMeant = WATCHDOG_PID === undefined || Number(WATCHDOG_PID) === process.pid
  const ms = Number(WATCHDOG_USEC) / 1_000
  return isMeant && ms > 0 ? ms : null
}

/** Linux socket constants. They need not be portable, because systemd runs only on Linux. */
const AF_UNIX = 1
const SOCK_DGRAM = 2
const SOCK_CLOEXEC = 0o2000000
const MSG_DONTWAIT = 0x40
const MSG_NOSIGNAL = 0x4000
const EAGAIN = 11

/**
 * Opens the notification socket through libc, because Node does not support Unix datagram sockets.
 * Running `systemd-notify` would not work, because systemd rejects notifications from child
 * processes. The socket is kept open so that watchdog pings work even if file descriptors run out.
 */
async function openSocket(address: string): Promise<Send> {
  if (process.platform !== 'linux' || !/^[/@]./.test(address))
    throw new Error(`NOTIFY_SOCKET=${address} is not a supported socket address`)
  const { default: koffi } = await import('koffi')
  const libc = koffi.load(null)
  const socket = libc.func('int socket(int domain, int type, int protocol)')
  const sendto = libc.func(
    'long sendto(int fd, const uint8_t *data, size_t bytes, int flags, const uint8_t *to, uint32_t toBytes)',
  )
  const failure = (): Error => new Error(getSystemErrorName(-koffi.errno()))
  const fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0) as number
  if (fd < 0) throw failure()
  // A leading @ denotes an abstract socket, whose address starts with a NUL byte.
  const path = Buffer.from(address.replace(/^@/, '\0'))
  const to = Buffer.concat([new Uint8Array(Uint16Array.of(AF_UNIX).buffer), path])
  return (state) => {
    const data = Buffer.from(state)
    const flags = MSG_DONTWAIT | MSG_NOSIGNAL
    const sent = sendto(fd, data, data.length, flags, to, to.length) as number
    if (sent < 0 && koffi.errno() !== EAGAIN) throw failure()
    return sent >= 0
  }
}
