import './key-files.test.ts'
