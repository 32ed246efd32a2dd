/**
 * Environment for processes that download packages. Restores the CA certificates that other tests
 * omit.
 */
export const WITH_REGISTRY: NodeJS.ProcessEnv = {
  ...process.env,
  NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'],
}
