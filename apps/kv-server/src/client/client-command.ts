/** Types for defining client commands. */
import type { EtcdClient, EtcdClientOptions } from '@coracle/etcd-client'
import type { Option } from 'commander'
import type { Format, Style } from './formats.ts'

export interface ClientCommand<Flags = object, Input = object> {
  /** Positional arguments in commander syntax, such as `<key> [value]`. */
  readonly operands?: string
  readonly description: string
  readonly options?: readonly Option[]
  /** Supported output formats in addition to `simple`. */
  readonly formats: readonly Format[]
  /**
   * Prompts for command-specific input, such as a new password. Runs before the login prompt. The
   * returned values are merged into the flags.
   */
  prompt?(operands: readonly string[], flags: Flags): Promise<Input>
  /** Whether the command also connects to members that have not caught up. Default: false. */
  isDiagnostic?(flags: Flags): boolean
  /** Runs the command and resolves with its exit code (0 if undefined). */
  run(context: Context<Flags & Input>): Promise<number | void>
}

/** A group of subcommands, keyed by name. */
export interface CommandGroup {
  readonly commands: Readonly<Record<string, ClientCommand>>
}

export interface Context<Flags> {
  readonly etcd: EtcdClient
  /**
   * The options that the `etcd` client was created with. Commands reuse them to connect to
   * individual members.
   */
  readonly clientOptions: EtcdClientOptions
  readonly flags: Flags & Style
  readonly operands: readonly string[]
  /** The positional arguments after `--`. */
  readonly afterDashes: readonly string[]
}
