import './gateway.test.ts'
