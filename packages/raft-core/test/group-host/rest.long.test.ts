import './rest.test.ts'
