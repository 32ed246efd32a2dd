import './interval-index.test.ts'
