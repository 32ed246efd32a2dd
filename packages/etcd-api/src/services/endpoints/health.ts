/** Health endpoints: /health for general use, and /livez and /readyz for Kubernetes probes. */
import type { Call } from '../call/call.ts'
import type { Readiness } from '../cluster/readiness.ts'
import type { ServiceContext } from '../context/context.ts'
import type { HealthCounts } from '../metrics/health-metrics.ts'
import { unexpected } from '../../protocol/errors.ts'
import { type EndpointResponse, type Endpoint, json, text } from './endpoint.ts'

/** Resolves with an error message, or null if the check passes. */
type Check = (context: ServiceContext, call: Call) => Promise<string | null>

/** Only a disk error can make local reads fail, so this checks the disk instead of reading a key. */
const diskHealth: Check = async ({ options: { stateMachine } }) => {
  const fault = (await stateMachine.disk?.check()) ?? null
  // Omit the full file path, because these endpoints are unauthenticated.
  return fault === null
    ? null
    : `${fault.kind} fault${fault.file === null ? '' : ` in ${fault.file}`}`
}

type Startup = Pick<Readiness, 'isReady'>

/** Returns the reason why the member does not serve clients yet, or null if it is ready. */
function describeStartup({ initialSync }: ServiceContext, { isReady }: Startup): string | null {
  if (isReady) return null
  return initialSync.isDone
    ? 'this member is a learner that awaits promotion'
    : 'this member has not caught up since it started'
}

const linearizableRead: Check = async (context, call) => {
  try {
    await context.readBarrier(call)
    return null
  } catch (error) {
    return unexpected(error).message
  }
}

const dataCorruption: Check = async (context) =>
  listAlarms(context).includes('CORRUPT') ? 'alarm activated: CORRUPT' : null

const nonLearner: Check = async ({ isRestricted }) =>
  isRestricted ? 'this member is a learner' : null

/** A starting member is live: restarting it would not help it to catch up. */
const LIVE: Readonly<Record<string, Check>> = { serializable_read: diskHealth }

const readyChecks = (readiness: Readiness): Readonly<Record<string, Check>> => ({
  data_corruption: dataCorruption,
  serializable_read: async (context, call) =>
    (await diskHealth(context, call)) ?? describeStartup(context, readiness),
  linearizable_read: linearizableRead,
  non_learner: nonLearner,
})

/** Lists active cluster alarms, adding NOSPACE if the local disk is full. */
function listAlarms({ options: { stateMachine, isDiskFull } }: ServiceContext): readonly string[] {
  const alarms = stateMachine
    .alarms()
    .map(({ type }) => (type === 'no-space' ? 'NOSPACE' : 'CORRUPT'))
  return isDiskFull() ? [...alarms, 'NOSPACE'] : alarms
}

/** Returns the health endpoints by path, including a subpath for each check. */
export function healthEndpoints(
  context: ServiceContext,
  readiness: Readiness,
  counts: HealthCounts,
): ReadonlyMap<string, Endpoint> {
  const endpoints = new Map<string, Endpoint>([
    ['/health', (request) => overall(context, readiness, counts, request)],
  ])
  for (const [type, checks] of Object.entries({ livez: LIVE, readyz: readyChecks(readiness) })) {
    const counted = Object.fromEntries(
      Object.entries(checks).map(([name, check]) => [
        name,
        countedCheck(check, (isHealthy) => counts.check(type, name, isHealthy)),
      ]),
    )
    endpoints.set(`/${type}`, (request) =>
      probe(context, selected(counted, request.query), request),
    )
    for (const [name, check] of Object.entries(counted))
      endpoints.set(`/${type}/${name}`, (request) => probe(context, { [name]: check }, request))
  }
  return endpoints
}

/**
 * Returns `/health` for the metrics port. There, `?serializable=true` is a common liveness probe, so
 * it passes on a starting member, as in etcd. On the client port, load balancers use it for routing.
 */
export function metricsPortHealth(
  context: ServiceContext,
  readiness: Readiness,
  counts: HealthCounts,
): Endpoint {
  return (request) =>
    overall(context, isSerializable(request.query) ? { isReady: true } : readiness, counts, request)
}

function isSerializable(query: URLSearchParams): boolean {
  return query.get('serializable') === 'true'
}

function countedCheck(check: Check, count: (isHealthy: boolean) => void): Check {
  return async (context, call) => {
    const problem = await check(context, call)
    count(problem === null)
    return problem
  }
}

type EndpointRequest = Parameters<Endpoint>[0]

/** Handles `/health`. If a check fails, the JSON response gives the first failure as `reason`. */
async function overall(
  context: ServiceContext,
  readiness: Startup,
  counts: HealthCounts,
  { query, call }: EndpointRequest,
): Promise<EndpointResponse> {
  const reason = await findFault(context, readiness, query, call)
  const isHealthy = reason === ''
  counts.overall(isHealthy)
  return json(isHealthy ? 200 : 503, { health: String(isHealthy), reason })
}

async function findFault(
  context: ServiceContext,
  readiness: Startup,
  query: URLSearchParams,
  call: Call,
): Promise<string> {
  const excluded = query.getAll('exclude')
  const needsQuorum = !isSerializable(query)
  // A starting member may have replayed an alarm, but not yet the entry that disarmed it.
  const alarms = needsQuorum || context.initialSync.isDone ? listAlarms(context) : []
  const alarm = alarms.find((each) => !excluded.includes(each))
  if (alarm !== undefined) return `ALARM ${alarm}`
  const fault = await diskHealth(context, call)
  if (fault !== null) return `DISK ERROR:${fault}`
  if (needsQuorum && context.leadership.leader === null) return 'RAFT NO LEADER'
  const problem =
    (needsQuorum ? await linearizableRead(context, call) : null) ??
    describeStartup(context, readiness)
  return problem === null ? '' : `RANGE ERROR:${problem}`
}

function selected(
  checks: Readonly<Record<string, Check>>,
  query: URLSearchParams,
): Readonly<Record<string, Check>> {
  const excluded = query.getAll('exclude')
  const allowed = query.getAll('allowlist')
  return Object.fromEntries(
    Object.entries(checks).filter(
      ([name]) => !excluded.includes(name) && (allowed.length === 0 || allowed.includes(name)),
    ),
  )
}

/**
 * Runs health checks and formats the result like Kubernetes does. The body is `ok` on success. If a
 * check fails or `verbose` is set, the body lists each check on its own line.
 */
async function probe(
  context: ServiceContext,
  checks: Readonly<Record<string, Check>>,
  { query, call }: EndpointRequest,
): Promise<EndpointResponse> {
  const lines: string[] = []
  let isHealthy = true
  for (const [name, check] of Object.entries(checks)) {
    const problem = await check(context, call)
    isHealthy &&= problem === null
    lines.push(problem === null ? `[+]${name} ok\n` : `[-]${name} failed: ${problem}\n`)
  }
  const report = lines.join('')
  if (!isHealthy) return text(503, report)
  return text(200, query.has('verbose') ? `${report}ok\n` : 'ok\n')
}
