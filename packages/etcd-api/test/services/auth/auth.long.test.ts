import './auth.test.ts'
