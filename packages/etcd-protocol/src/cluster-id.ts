/**
 * Placeholder that an embedded member returns until its cluster id is known. Embedded members in
 * release 0.3 always return this placeholder. Never use the value to identify a cluster.
 *
 * @internal
 */
export const UNKNOWN_CLUSTER_ID = 0xda39a3ee5e6b4b0dn
