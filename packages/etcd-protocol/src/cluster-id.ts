/**
 * The cluster id in the responses of an embedded member that has not learnt that of its cluster. Members
 * of release 0.3 never do, so it says nothing about which cluster answers.
 *
 * @internal
 */
export const UNKNOWN_CLUSTER_ID = 0xda39a3ee5e6b4b0dn
