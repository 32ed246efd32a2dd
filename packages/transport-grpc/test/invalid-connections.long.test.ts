import './invalid-connections.test.ts'
