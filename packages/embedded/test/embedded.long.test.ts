import './embedded.test.ts'
