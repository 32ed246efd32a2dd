import './state-files.test.ts'
