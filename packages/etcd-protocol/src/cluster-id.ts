/**
 * Placeholder cluster id. An embedded member reports this value until it learns the real id. In
 * release 0.3, embedded members always report it. Never use this value to identify a cluster.
 */
export const UNKNOWN_CLUSTER_ID = 0xda39a3ee5e6b4b0dn
