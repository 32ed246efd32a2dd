import './inspection.test.ts'
