import './node-backups.test.ts'
