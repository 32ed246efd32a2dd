import './replica.test.ts'
