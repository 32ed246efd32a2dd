import './descending.test.ts'
