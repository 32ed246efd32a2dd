import './config-file.test.ts'
