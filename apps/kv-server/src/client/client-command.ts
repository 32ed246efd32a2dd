/** What a command that talks to a cluster consists of. */
import type { EtcdClient, EtcdClientOptions } from '@coracle/etcd-client'
import type { Option } from 'commander'
import type { Format, Style } from './formats.ts'

export interface ClientCommand<Flags = object, Answers = object> {
  /** In commander's syntax: `<key> [value]`. */
  readonly operands?: string
  readonly description: string
  readonly options?: readonly Option[]
  /** Those besides `simple`. */
  readonly formats: readonly Format[]
  /** Asks the user before the password of `--user` is asked for. The answers join the flags. */
  ask?(operands: readonly string[], flags: Flags): Promise<Answers>
  /** May resolve with an exit code. Default 0. */
  run(context: Context<Flags & Answers>): Promise<number | void>
}

/** Commands with the same first word, by their second. */
export interface CommandGroup {
  readonly commands: Readonly<Record<string, ClientCommand>>
}

export interface Context<Flags> {
  readonly etcd: EtcdClient
  /** Those of `etcd`, for clients of single members. */
  readonly clientOptions: EtcdClientOptions
  readonly flags: Flags & Style
  readonly operands: readonly string[]
  /** The last operands, which followed `--`. */
  readonly afterDashes: readonly string[]
}
