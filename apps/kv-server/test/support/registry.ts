/**
 * The environment for child processes that download packages. It includes the package registry's CA
 * certificates, which the test runner otherwise unsets.
 */
export const WITH_REGISTRY: NodeJS.ProcessEnv = {
  ...process.env,
  NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'],
}
