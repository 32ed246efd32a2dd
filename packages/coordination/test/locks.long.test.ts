import './locks.test.ts'
