import './paused-groups.test.ts'
