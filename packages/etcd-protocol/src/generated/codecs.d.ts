import type { Init } from '../init.ts'
import type { Messages } from './wire.ts'

/** A generated protobuf message class. Unset fields have their default values. */
export interface MessageClass<Message> {
  new (): Message
  encode(message: Init<Message>): { finish(): Uint8Array }
  /** Throws on malformed bytes. */
  decode(bytes: Uint8Array): Message
}

export declare const codecs: { readonly [Name in keyof Messages]: MessageClass<Messages[Name]> }
