import './figure-3.test.ts'
