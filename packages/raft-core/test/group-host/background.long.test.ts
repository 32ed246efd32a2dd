import './background.test.ts'
