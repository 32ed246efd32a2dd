import './selectors.test.ts'
