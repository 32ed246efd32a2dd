import './kv-store-services.test.ts'
