import './shared.test.ts'
