import './state-machine.test.ts'
