import './checks.test.ts'
