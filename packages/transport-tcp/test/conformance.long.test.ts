import './conformance.test.ts'
