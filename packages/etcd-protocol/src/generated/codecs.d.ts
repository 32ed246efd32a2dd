import type { Init } from '../init.ts'
import type { Messages } from './wire.ts'

/** The class of a message. Instances have zero values for fields that are not set. */
export interface MessageClass<Message> {
  new (): Message
  encode(message: Init<Message>): { finish(): Uint8Array }
  /** Throws on malformed bytes. */
  decode(bytes: Uint8Array): Message
}

export declare const codecs: { readonly [Name in keyof Messages]: MessageClass<Messages[Name]> }
