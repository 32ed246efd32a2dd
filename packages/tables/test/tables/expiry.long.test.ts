import './expiry.test.ts'
