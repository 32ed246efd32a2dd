/**
 * Runs Coracle, etcd and other programs as child processes, for tests, chaos, benchmarks and demos.
 *
 * It knows a server only by its flags and its log, as an operator does. So it treats both products
 * alike, and the tests of every layer can use it.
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
