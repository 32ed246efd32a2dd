import './rooms.test.ts'
