import './kv-store.test.ts'
