import './pausing.test.ts'
