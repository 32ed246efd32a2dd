/**
 * Placeholder returned by an embedded member whose cluster id is not yet known. Release 0.3 always
 * returns it, so it must not be used to identify a cluster.
 *
 * @internal
 */
export const UNKNOWN_CLUSTER_ID = 0xda39a3ee5e6b4b0dn
