export { pretendFull } from './full.ts'
export { type Output, type Rows, runOnModel } from './model.ts'
export { ROW_INDEXES, runSteps, toOutput } from './program.ts'
export { AUDIT, FILL, mayWrite, newRow, randomSteps, type Row, type Step } from './steps.ts'
export {
  type Backup,
  type Member,
  type Revision,
  type RunningCluster,
  VirtualCluster,
} from './virtual-cluster.ts'
export { VirtualLink } from './virtual-link.ts'
