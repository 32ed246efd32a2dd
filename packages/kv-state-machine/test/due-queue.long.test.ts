import './due-queue.test.ts'
