import './member.test.ts'
