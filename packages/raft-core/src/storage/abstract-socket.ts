const ADDRESS_BYTES = 108

/**
 * Returns the path of an abstract socket on Linux. It has the full length, because Node versions pad
 * shorter paths differently. Bun rejects that length, so its sockets differ from those of Node.
 */
export function abstractSocketPath(name: string): string {
  return `\0${name}`.padEnd('bun' in process.versions ? ADDRESS_BYTES - 1 : ADDRESS_BYTES, '-')
}
