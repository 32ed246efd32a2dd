/** Deprecated aliases, kept for backward compatibility. */
export { /** @deprecated Use `sleepOrThrow`. */ sleepOnSystemClock as sleep } from './base/clock.ts'
export {
  /** @deprecated Import it from `@coracle/etcd-client/carrier`. */ hasCode,
} from '@coracle/etcd-client/carrier'
