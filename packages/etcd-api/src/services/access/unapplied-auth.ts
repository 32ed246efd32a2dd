/** Finds changes to authentication that are in a member's log, but not in its state. */
import { decodeCommand, type KvStateMachine } from '@coracle/kv-state-machine'
import type { Entry } from '@coracle/raft-core'
import { CodecError } from '@coracle/raft-core/codec'
import type { EtcdNode } from '../options/node.ts'

/**
 * Whether an unapplied log entry may enable authentication, or change users or roles while it is
 * enabled. After a crash, the last entries stay unapplied until a leader confirms them, although
 * clients may have been told that they took effect. Resolves with true if the log cannot be read.
 */
export async function hasUnappliedAuthChange(
  node: Pick<EtcdNode, 'status' | 'readLog'>,
  stateMachine: Pick<KvStateMachine, 'auth'>,
): Promise<boolean> {
  const { appliedIndex, durableIndex } = node.status()
  const isEnabled = stateMachine.auth.enabled
  for (let next = appliedIndex + 1; next <= durableIndex;) {
    const entries = (await node.readLog?.(next).catch(() => null)) ?? []
    if (entries.length === 0 || entries.some((entry) => changesAuth(entry, isEnabled))) return true
    next += entries.length
  }
  return false
}

function changesAuth({ type, data }: Entry, isEnabled: boolean): boolean {
  if (type !== 'command') return false
  try {
    const command = decodeCommand(data)
    if (command.type !== 'auth') return false
    const change = command.request.type
    return isEnabled ? change !== 'authenticate' && change !== 'keep-tokens' : change === 'enable'
  } catch (error) {
    // Migration commands have another format, and contain only keys and leases.
    if (error instanceof CodecError) return false
    throw error
  }
}
