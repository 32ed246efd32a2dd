/** The etcd version reported to clients, which parse it as a semantic version. */
export const ETCD_VERSION = '3.6.14'

/** The storage version of etcd that corresponds to {@link ETCD_VERSION}. */
export const ETCD_STORAGE_VERSION = '3.6.0'
