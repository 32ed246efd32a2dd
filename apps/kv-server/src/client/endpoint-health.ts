/** `coracle endpoint health`. */
import type { EtcdClient } from '@coracle/etcd-client'
import { permissionDenied, userEmpty } from '@coracle/etcd-protocol/errors'
import { formatGoDuration } from '../base/text/duration.ts'
import { goQuoted } from '../base/text/escapes.ts'
import { formatTable } from '../base/text/table.ts'
import type { ClientCommand } from './client-command.ts'
import { type EndpointResult, queryEach, CLUSTER, type ClusterFlag } from './each-member.ts'
import { ignoring, USER_REQUIRED } from './failure.ts'
import { fieldLines, type Style } from './formats.ts'
import { printError, printIgnoringEpipe } from './output.ts'

/** Field names and order match etcdctl's JSON output. */
interface Health {
  readonly endpoint: string
  readonly health: boolean
  readonly took: string
  readonly error?: string
}

export const health: ClientCommand<ClusterFlag> = {
  description:
    'Checks that each endpoint has a quorum and no active alarms. Exits with 1 otherwise.',
  formats: ['json', 'fields', 'table'],
  options: [CLUSTER],
  isDiagnostic: () => true,
  async run(context) {
    const all = (await queryEach(context, fetchAlarms)).map(toHealth)
    const unhealthy = all.filter((each) => !each.health)
    await printIgnoringEpipe(formatHealth(all, context.flags))
    if (context.flags.writeOut === 'simple')
      for (const { endpoint, error } of unhealthy)
        printError(`${endpoint} is unhealthy: failed to commit proposal: ${error}`)
    if (unhealthy.length === 0) return 0
    if (unhealthy.some(({ error }) => error === userEmpty.message)) printError(USER_REQUIRED)
    // Scripts match this exact string.
    printError('Error: unhealthy cluster')
    return 1
  },
}

async function fetchAlarms(member: EtcdClient): Promise<readonly string[]> {
  // Ignore "permission denied", so that any user can run the health check. The alarm request below
  // still fails if there is no quorum.
  await member.get('health').catch(ignoring(permissionDenied))
  return (await member.alarms.list()).map(({ type }) => type)
}

function toHealth(answer: EndpointResult<readonly string[]>): Health {
  const { endpoint } = answer
  const took = formatGoDuration(answer.tookMs)
  if (answer.error !== null) return { endpoint, health: false, took, error: answer.error.message }
  if (answer.result.length === 0) return { endpoint, health: true, took }
  return { endpoint, health: false, took, error: `Active Alarm(s): ${answer.result.join(' ')} ` }
}

function formatHealth(all: readonly Health[], { writeOut }: Style): readonly string[] {
  switch (writeOut) {
    case 'simple':
      return all
        .filter((each) => each.health)
        .map(
          (each) =>
            `${each.endpoint} is healthy: successfully committed proposal: took = ${each.took}`,
        )
    case 'json':
      return [JSON.stringify(all)]
    case 'table':
      return formatTable(
        ['ENDPOINT', 'HEALTH', 'TOOK', 'ERROR'],
        all.map((each) => [each.endpoint, String(each.health), each.took, each.error ?? '']),
      )
    case 'fields':
      return all.flatMap(({ endpoint, health: Health, took: Took, error = '' }) => [
        ...fieldLines({ Endpoint: goQuoted(endpoint), Health, Took, Error: error }),
        '',
      ])
  }
}
