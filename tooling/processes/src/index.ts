/**
 * Runs Coracle, etcd and other programs as child processes for tests, benchmarks and demos.
 *
 * These helpers rely only on a server's command-line flags and log output, so they work with both
 * Coracle and etcd.
 */
export { type Bucket, type BucketFault, startBucket } from './bucket.ts'
export { Child, describeExit, type Exit, type LogLine, StartError } from './child.ts'
export {
  type Cluster,
  type ClusterOptions,
  createCluster,
  startCluster,
  startSingleMember,
} from './cluster.ts'
export { Instance } from './instance.ts'
export { type Links, newLinks } from './links.ts'
export { Member, type StartOptions } from './member.ts'
export { type ClusterPlan, flagsOf, type MemberPlan, planCluster, planMember } from './plan.ts'
export { builtProgram, coracle, etcd, type Product } from './products.ts'
