import { RaftError } from '../../errors.ts'
import type { HostContext } from '../context.ts'
import type { HostedGroup } from '../contract.ts'
import type { Replicas } from '../replicas/replicas.ts'

/** A call of the application that concerns one group. */
export interface Operation<Group extends HostedGroup> {
  readonly context: HostContext<Group>
  readonly replicas: Replicas<Group>
  readonly name: string
  /** Aborted when the caller gives up, or the host stops. No change begins afterwards. */
  readonly signal: AbortSignal
}

/** Rejects with `UNAVAILABLE` if this process has no running replica. */
export async function runningGroup<Group extends HostedGroup>({
  replicas,
  name,
}: Operation<Group>): Promise<Group> {
  const group = await replicas.get(name)?.get()
  if (group !== undefined) return group
  throw new RaftError('UNAVAILABLE', 'this process has no replica of it')
}
