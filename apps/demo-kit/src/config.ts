/** A demo's flags, and the configuration that it passes to each member. */
import { parseArgs } from 'node:util'
import type { Peer } from '@coracle/raft-core'
import { STORAGES, TRANSPORTS } from './layers.ts'

export interface Flags {
  readonly storage: keyof typeof STORAGES
  readonly transport: keyof typeof TRANSPORTS
  readonly port: number
  readonly scripted: boolean
  readonly help: boolean
}

/** The differences between the demos' command lines. */
export interface Usage {
  /** The name of the script, after `demo:`. */
  readonly name: string
  /** What the scripted mode does. */
  readonly scripted: string
  /** Descriptions of additional flags, each of which takes a file. */
  readonly files?: Readonly<Record<string, string>>
  /** Omits the `--storage` flag, for a demo that always uses LevelDB. */
  readonly hasFixedStorage?: boolean
}

export interface MemberConfig extends Pick<Flags, 'storage' | 'transport'> {
  readonly id: string
  readonly directory: string
  /** False after a restart, when a missing directory means that the data was lost. */
  readonly isFirstStart: boolean
  readonly httpPort: number
  readonly raftPort: number
  /** The initial members. A member that is not listed waits to be added. */
  readonly peers: readonly Peer[]
}

export const HOST = '127.0.0.1'
/** Each member has an HTTP port and a Raft port. */
export const MAX_MEMBERS = 5

export function describeUsage({ name, scripted, files = {}, hasFixedStorage }: Usage): string {
  const storage = ['--storage NAME', `${Object.keys(STORAGES).join(', ')} (default: level)`]
  const flags = [
    ...Object.entries(files).map(([flag, meaning]) => [`--${flag} FILE`, meaning]),
    ...(hasFixedStorage ? [] : [storage]),
    ['--transport NAME', `${Object.keys(TRANSPORTS).join(', ')} (default: tcp)`],
    ['--port NUMBER', `the first of ${2 * MAX_MEMBERS} consecutive ports (default: 7401)`],
    ['--scripted', `${scripted}, then exit`],
    ['--help', 'print this message'],
  ]
  const lines = flags.map(([flag = '', meaning]) => `  ${flag.padEnd(19)}${meaning}`)
  return `Usage: pnpm demo:${name} [options]\n\n${lines.join('\n')}`
}

export function parseFlags({ files = {}, hasFixedStorage }: Usage): Flags {
  const { values } = parseArgs({
    options: {
      ...Object.fromEntries(Object.keys(files).map((flag) => [flag, { type: 'string' } as const])),
      storage: { type: 'string', default: 'level' },
      transport: { type: 'string', default: 'tcp' },
      port: { type: 'string', default: '7401' },
      scripted: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  })
  const port = Number(values.port)
  const maxPort = 65_536 - 2 * MAX_MEMBERS
  if (!Number.isInteger(port) || port < 1 || port > maxPort)
    throw new RangeError(`--port must be from 1 to ${maxPort}, not ${JSON.stringify(values.port)}`)
  if (hasFixedStorage && values.storage !== 'level')
    throw new RangeError('this demo always uses LevelDB, and has no --storage option')
  const storage = choose('--storage', values.storage, STORAGES)
  const transport = choose('--transport', values.transport, TRANSPORTS)
  return { ...values, storage, transport, port }
}

function choose<Name extends string>(
  flag: string,
  name: string,
  choices: Record<Name, unknown>,
): Name {
  if (Object.hasOwn(choices, name)) return name as Name
  const names = Object.keys(choices).join(', ')
  throw new RangeError(`${flag} must be one of ${names}, not ${JSON.stringify(name)}`)
}
