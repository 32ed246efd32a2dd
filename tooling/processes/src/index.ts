/**
 * Runs Coracle, etcd and other programs as child processes for tests, benchmarks and demos.
 *
 * Servers are treated as black boxes, controlled through flags and observed through logs. The same
 * helpers therefore work for both products and in any package's tests.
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
