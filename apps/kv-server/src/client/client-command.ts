/** What a command that talks to a cluster consists of. */
import type { EtcdClient, EtcdClientOptions } from '@coracle/etcd-client'
import type { Option } from 'commander'
import type { Format, Style } from './formats.ts'

export interface ClientCommand<Flags = object> {
  /** In commander's syntax: `<key> [value]`. */
  readonly operands?: string
  readonly description: string
  readonly options?: readonly Option[]
  /** Those besides `simple`. */
  readonly formats: readonly Format[]
  /** May resolve with an exit code. Default 0. */
  run(context: Context<Flags>): Promise<number | void>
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
