/** A fast path that lets in-process clients read keys and values as strings without an RPC. */
import type { LocalMember, TextPair } from '@coracle/etcd-client/carrier'
import type { KeyValue, Lookup } from '@coracle/kv-state-machine'
import type { NodeStatus } from '@coracle/raft-core'
import { NO_CLIENT, type ServiceContext } from '../context/context.ts'

/** Strips the byte order mark from values, matching the client's `Pair.text`. */
const values = new TextDecoder('utf-8', { fatal: true })
const keys = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const NOT_ASCII = /[\x80-\uffff]/

export function localMember(context: ServiceContext): LocalMember {
  const { node, stateMachine, environment } = context.options
  const store = stateMachine.cooperative(environment)
  /**
   * Direct reads bypass the usual request checks. Allow them only if authentication is disabled,
   * this member has caught up, and learner restrictions do not apply.
   */
  const mayRead = (): boolean =>
    context.authorizer.isDisabled && context.initialSync.isDone && !context.isRestricted
  const read = <Result>(lookup: Lookup, convert: (pairs: KeyValue[]) => Result): Result | null => {
    // Return null if the read must wait for the disk, fails, or finds invalid UTF-8. The client
    // then falls back to a normal request.
    try {
      const pairs = mayRead() ? store.lookUp?.(lookup) : null
      if (pairs instanceof Promise) pairs.catch(() => {})
      return Array.isArray(pairs) ? convert(pairs) : null
    } catch {
      return null
    }
  }
  return {
    get revision() {
      return mayRead() ? stateMachine.revision : null
    },
    get isCurrent() {
      return context.leadership.leader !== null && isAloneAndIdle(node.status())
    },
    catchUp: () =>
      context.leadership.isLeaderless
        ? Promise.resolve(false)
        : context.readBarrier(NO_CLIENT).then(
            () => true,
            () => false,
          ),
    get(texts, revision) {
      const wanted = texts.map(toBinary)
      return read({ keys: wanted, revision }, (pairs) => {
        let next = 0
        return wanted.map((key, at) =>
          hasKey(pairs[next], key)
            ? toTextPair(texts[at] as string, pairs[next++] as KeyValue)
            : undefined,
        )
      })
    },
    scan: ({ from, to, limit, reverse }, revision) =>
      read(
        { from: toBinary(from), to: toBinary(to), limit, descends: reverse, revision },
        (pairs) => pairs.map((pair) => toTextPair(keys.decode(pair.key), pair)),
      ),
  }
}

/**
 * Whether this member is the only voter and has applied its entire log. Local reads are then
 * linearizable without ReadIndex, because no other member can commit entries (Raft thesis, §6.4).
 */
function isAloneAndIdle({ id, role, membership, appliedIndex, lastIndex }: NodeStatus): boolean {
  const { voters, outgoing } = membership
  const isOnlyVoter = voters.length === 1 && voters[0] === id && outgoing.length === 0
  return role === 'leader' && isOnlyVoter && appliedIndex === lastIndex
}

/** Returns the UTF-8 bytes as a Latin-1 string. */
function toBinary(text: string): string {
  return NOT_ASCII.test(text) ? Buffer.from(text).toString('latin1') : text
}

function hasKey(pair: KeyValue | undefined, binary: string): boolean {
  if (pair?.key.length !== binary.length) return false
  for (let at = binary.length - 1; at >= 0; at--)
    if (pair.key[at] !== binary.charCodeAt(at)) return false
  return true
}

function toTextPair(key: string, pair: KeyValue): TextPair {
  const { createRevision, modRevision, version } = pair
  const value = values.decode(pair.value)
  return { key, value, createRevision, modRevision, version, hasLease: pair.lease !== 0n }
}
