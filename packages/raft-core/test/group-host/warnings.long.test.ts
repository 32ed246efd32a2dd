import './warnings.test.ts'
