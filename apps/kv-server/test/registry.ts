/** The environment of a program that downloads packages: with the certificates that other tests go without. */
export const WITH_REGISTRY: NodeJS.ProcessEnv = {
  ...process.env,
  NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'],
}
