/** Counts the results of health checks. */
import { Counter, Gauge, type Registry } from 'prom-client'

export interface HealthCounts {
  /** Records the result of a `/health` request. */
  overall(isHealthy: boolean): void
  /** Records the result of one `/livez` or `/readyz` check. */
  check(type: string, name: string, isHealthy: boolean): void
}

export function healthMetrics(registry: Registry): HealthCounts {
  const registers = [registry]
  const counter = (name: string, help: string): Counter =>
    new Counter({ name: `etcd_server_${name}`, help, registers })
  const successes = counter('health_success', 'Successful /health requests.')
  const failures = counter('health_failures', 'Failed /health requests.')
  const last = new Gauge({
    name: 'etcd_server_healthcheck',
    help: 'The last result of each check.',
    labelNames: ['type', 'name'],
    registers,
  })
  const all = new Counter({
    name: 'etcd_server_healthchecks_total',
    help: 'Results of each check.',
    labelNames: ['type', 'name', 'status'],
    registers,
  })
  return {
    overall: (isHealthy) => (isHealthy ? successes : failures).inc(),
    check(type, name, isHealthy) {
      last.set({ type, name }, Number(isHealthy))
      all.inc({ type, name, status: isHealthy ? 'success' : 'error' })
    },
  }
}
