/** coracle.Migration: begins and ends the time in which this cluster follows another one. */
import type { FollowRequest, FollowResponse } from '@coracle/etcd-protocol/wire'
import { encodeCommand } from '@coracle/kv-state-machine'
import type { ServiceContext } from '../call/context.ts'
import { FOLLOWING } from '../call/following.ts'
import { type Method, unary } from '../call/method.ts'
import { succeeded } from '../call/outcome.ts'

export function migrationService(context: ServiceContext): Record<string, Method> {
  const follow = async ({ following }: FollowRequest): Promise<FollowResponse> => {
    const command = following
      ? encodeCommand({
          type: 'publish-member',
          request: { id: FOLLOWING, name: '', clientUrls: [] },
        })
      : encodeCommand({ type: 'forget-members', request: { ids: [FOLLOWING] } })
    const { revision } = succeeded(await context.proposeOwn(command))
    return { header: context.header(revision) }
  }
  return { Follow: unary(follow) }
}
