/**
 * Continuous backup of Coracle or etcd to a directory or an S3 bucket, and a restore to any second.
 *
 * @packageDocumentation
 */
export { readRange, spool } from './base/spool.ts'
