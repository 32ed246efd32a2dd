/**
 * A Unix socket for container health checks. The health check script cannot use the client port,
 * because it has neither the configured address nor a client certificate.
 */
import type { ServerConfig } from '../config/config.ts'

/**
 * If `$CORACLE_HEALTH_SOCKET` is set, adds that Unix socket to the metrics and health check
 * listeners.
 */
export function withHealthSocket(config: ServerConfig): ServerConfig {
  const path = process.env['CORACLE_HEALTH_SOCKET'] ?? ''
  if (path === '') return config
  return { ...config, listenMetrics: [...config.listenMetrics, { path, isSecure: false }] }
}
