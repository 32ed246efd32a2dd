import './unloading.test.ts'
