import './bolt-file.test.ts'
