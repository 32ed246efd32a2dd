import './evidence.test.ts'
