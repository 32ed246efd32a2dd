import './lifecycle.test.ts'
