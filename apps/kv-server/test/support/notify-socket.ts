/** A fake systemd notification socket that receives datagrams with sender credentials. */
import koffi from 'koffi'

export interface Notice {
  readonly state: string
  /** The sender's PID, as reported by the kernel. */
  readonly pid: number
}

const libc = koffi.load(null)
koffi.struct('iovec', { base: 'uint8_t *', bytes: 'size_t' })
koffi.struct('msghdr', {
  from: 'void *',
  fromBytes: 'uint32_t',
  parts: 'iovec *',
  partCount: 'size_t',
  control: 'uint8_t *',
  controlBytes: 'size_t',
  flags: 'int',
})
const socket = libc.func('int socket(int domain, int type, int protocol)')
const bind = libc.func('int bind(int fd, const uint8_t *address, uint32_t bytes)')
const setsockopt = libc.func('int setsockopt(int fd, int level, int name, const int *, uint32_t)')
const recvmsg = libc.func('long recvmsg(int fd, _Inout_ msghdr *message, int flags)')
const close = libc.func('int close(int fd)')

const [AF_UNIX, SOCK_DGRAM, SOL_SOCKET, SO_PASSCRED, MSG_DONTWAIT] = [1, 2, 1, 16, 0x40]
/** The offset of the process ID in the control message, after length, level and type. */
const PID_AT = 16

export class NotifySocket implements Disposable {
  readonly #fd: number

  /** Binds the socket. A leading `@` in the address selects the abstract namespace. */
  constructor(address: string) {
    this.#fd = socket(AF_UNIX, SOCK_DGRAM, 0) as number
    const name = Buffer.from(address.replace(/^@/, '\0'))
    const sockaddr = Buffer.concat([new Uint8Array(Uint16Array.of(AF_UNIX).buffer), name])
    if (bind(this.#fd, sockaddr, sockaddr.length) !== 0)
      throw new Error(`cannot listen at ${address}`)
    setsockopt(this.#fd, SOL_SOCKET, SO_PASSCRED, [1], 4)
  }

  /** Returns the next notification, or null if none is pending. */
  take(): Notice | null {
    const [data, control] = [Buffer.alloc(4096), Buffer.alloc(64)]
    const message = {
      from: null,
      fromBytes: 0,
      parts: [{ base: data, bytes: data.length }],
      partCount: 1,
      control,
      controlBytes: control.length,
      flags: 0,
    }
    const bytes = recvmsg(this.#fd, message, MSG_DONTWAIT) as number
    if (bytes < 0) return null
    return { state: data.toString('utf8', 0, bytes), pid: control.readUInt32LE(PID_AT) }
  }

  [Symbol.dispose](): void {
    close(this.#fd)
  }
}
