import './pacing.test.ts'
