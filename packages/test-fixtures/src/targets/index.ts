/** Test servers and fault injection for the client, `coordination` and `tables` tests. */
export { type GrpcProxy, startGrpcProxy } from './grpc-proxy.ts'
export { startNginx } from './nginx.ts'
export { startProxy } from './proxy.ts'
export {
  type Cluster,
  type Fault,
  GRPC_PROXY,
  PARTITIONED_TARGETS,
  PRODUCTS,
  type Target,
  TARGETS,
} from './targets.ts'
