import './watch-messages.test.ts'
