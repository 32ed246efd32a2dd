import './priority.test.ts'
