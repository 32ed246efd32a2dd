import './cluster-state.test.ts'
