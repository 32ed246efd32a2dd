/**
 * A Unix socket for container health checks. The health check script cannot use the client port,
 * because it has neither the configured address nor a client certificate.
 */
import type { ServerConfig } from '../config/config.ts'

/** Also serves metrics and health checks on the Unix socket `$CORACLE_HEALTH_SOCKET`, if that is set. */
export function withHealthSocket(config: ServerConfig): ServerConfig {
  const path = process.env['CORACLE_HEALTH_SOCKET'] ?? ''
  if (path === '') return config
  return { ...config, listenMetrics: [...config.listenMetrics, { path, isSecure: false }] }
}
