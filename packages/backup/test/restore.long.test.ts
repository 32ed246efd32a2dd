import './restore.test.ts'
