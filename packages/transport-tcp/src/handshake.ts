/**
 * The handshake is the first frame in each direction. It carries the cluster name, both node ids
 * and the connection's purpose.
 */
import type { NodeId } from '@coracle/raft-core'
import { Reader, Writer } from '@coracle/raft-core/internal'
import { findCallerMismatch, findPeerMismatch } from '@coracle/raft-core/internal/node'
import { FRAME_HEADER_BYTES, ProtocolError, encodeFrame } from './frame.ts'

/**
 * The supported protocol versions. Peers negotiate the highest common version. Adding message types
 * or fields needs no version bump, because decoders ignore them if unknown.
 */
export const MIN_VERSION = 1
export const MAX_VERSION = 1

/** The maximum size of a handshake frame. */
export const MAX_HANDSHAKE_BYTES = 2_048

const PURPOSES = ['messages', 'snapshot', 'bulk'] as const

/** The purpose of a connection, fixed in the handshake. */
export type Purpose = (typeof PURPOSES)[number]

/** The handshake request, sent by the connecting node. */
export interface Hello {
  readonly cluster: string
  readonly from: NodeId
  /** The id of the intended recipient. */
  readonly to: NodeId
  readonly purpose: Purpose
  readonly minVersion: number
  readonly maxVersion: number
  /** An id that changes each time the sender starts. Optional in the protocol. */
  readonly incarnation?: string
}

/**
 * The handshake reply. On success, `refused` is null and `version` is the negotiated protocol
 * version.
 */
export interface Welcome {
  readonly cluster: string
  readonly id: NodeId
  readonly version: number
  readonly refused: string | null
  /** Whether the server accepts a separate connection for bulk messages. Default false. */
  readonly offersBulk?: boolean
}

export function encodeHello(hello: Hello): Uint8Array {
  const writer = framed()
  writer.u8(hello.minVersion)
  writer.u8(hello.maxVersion)
  writer.u8(PURPOSES.indexOf(hello.purpose))
  writer.shortString(hello.cluster)
  writer.shortString(hello.from)
  writer.shortString(hello.to)
  if (hello.incarnation !== undefined) writer.shortString(hello.incarnation)
  return encodeFrame(writer.finish())
}

/**
 * Decodes a handshake request, ignoring unknown trailing fields. Throws a CodecError or
 * ProtocolError on invalid input.
 */
export function decodeHello(payload: Uint8Array): Hello {
  const reader = new Reader(payload)
  const minVersion = reader.u8()
  const maxVersion = reader.u8()
  const purpose = PURPOSES[reader.u8()]
  if (purpose === undefined) throw new ProtocolError('unknown purpose of a connection')
  const cluster = reader.shortString()
  const from = reader.shortString()
  const hello = { cluster, from, to: reader.shortString(), purpose, minVersion, maxVersion }
  return reader.remaining === 0 ? hello : { ...hello, incarnation: reader.shortString() }
}

export function encodeWelcome(welcome: Welcome): Uint8Array {
  const writer = framed()
  writer.u8(welcome.version)
  writer.boolean(welcome.refused === null)
  writer.shortString(welcome.cluster)
  writer.shortString(welcome.id)
  writer.string(welcome.refused ?? '')
  if (welcome.offersBulk === true) writer.boolean(true)
  return encodeFrame(writer.finish())
}

export function decodeWelcome(payload: Uint8Array): Welcome {
  const reader = new Reader(payload)
  const version = reader.u8()
  const accepted = reader.boolean()
  const cluster = reader.shortString()
  const id = reader.shortString()
  const why = reader.string()
  const welcome = { cluster, id, version, refused: accepted ? null : why }
  return reader.remaining === 0 ? welcome : { ...welcome, offersBulk: reader.boolean() }
}

/** Returns the highest protocol version that both nodes support. Requires a valid handshake. */
export function agreedVersion(hello: Hello): number {
  return Math.min(hello.maxVersion, MAX_VERSION)
}

/** Validates a handshake request. Returns the rejection reason, or null if it is valid. */
export function findRejection(
  hello: Hello,
  cluster: string,
  id: NodeId,
  incarnation?: string,
): string | null {
  if (hello.minVersion > MAX_VERSION || hello.maxVersion < MIN_VERSION)
    return `no common protocol version: the peer supports ${hello.minVersion} to ${hello.maxVersion}, this node ${MIN_VERSION} to ${MAX_VERSION}`
  const isSelf = incarnation !== undefined && hello.incarnation === incarnation
  const caller = { cluster: hello.cluster, id: hello.from, to: hello.to, isSelf }
  return findCallerMismatch(caller, { cluster, id })
}

/** Validates a handshake reply. Returns the rejection reason, or null if it is valid. */
export function replyRejection(welcome: Welcome, cluster: string, peer: NodeId): string | null {
  if (welcome.refused !== null) return `refused: ${welcome.refused}`
  const mismatch = findPeerMismatch(welcome, { cluster, id: peer })
  if (mismatch !== null) return mismatch
  if (welcome.version < MIN_VERSION || welcome.version > MAX_VERSION)
    return `the peer chose the unsupported protocol version ${welcome.version}`
  return null
}

function framed(): Writer {
  const writer = new Writer(256)
  writer.raw(new Uint8Array(FRAME_HEADER_BYTES))
  return writer
}
