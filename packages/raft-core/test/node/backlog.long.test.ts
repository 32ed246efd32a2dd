import './backlog.test.ts'
