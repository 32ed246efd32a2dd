/** `coracle defrag`. */
import { formatGoDuration } from '../base/text/duration.ts'
import type { ClientCommand } from './client-command.ts'
import { queryEndpoint, CLUSTER, type ClusterFlag, listEndpoints } from './each-member.ts'
import { printError, printIgnoringEpipe } from './output.ts'

export const defrag: ClientCommand<ClusterFlag> = {
  description: 'Defragments each endpoint, releasing the disk space freed by compaction.',
  formats: [],
  options: [CLUSTER],
  async run(context) {
    let hasFailed = false
    // Defragment sequentially, because etcd blocks all requests to a member while defragmenting it.
    for (const endpoint of await listEndpoints(context)) {
      const { error, tookMs } = await queryEndpoint(context, endpoint, (one) => one.defragment())
      const what = `etcd member[${endpoint}]. took ${formatGoDuration(tookMs)}`
      if (error === null) await printIgnoringEpipe([`Finished defragmenting ${what}`])
      else printError(`Failed to defragment ${what}. (${error.message})`)
      hasFailed ||= error !== null
    }
    return hasFailed ? 1 : 0
  },
}
