import { fileURLToPath } from 'node:url'

/** The files of `pnpm test:long`: browsers, and long runs of processes. */
export const LONG_TESTS = [
  'apps/demo-booking/test/demo.test.ts',
  'apps/demo-jobs/test/demo.test.ts',
  'apps/kv-server/test/archives.test.ts',
  'apps/kv-server/test/backups.test.ts',
  'apps/kv-server/test/catch-up.test.ts',
  'apps/kv-server/test/client/calls.test.ts',
  'apps/kv-server/test/client/faults.test.ts',
  'apps/kv-server/test/console/console.browser.test.ts',
  'apps/kv-server/test/coordination/faults.test.ts',
  'apps/kv-server/test/crashes.test.ts',
  'apps/kv-server/test/etcd-directory.test.ts',
  'apps/kv-server/test/guides/operating.test.ts',
  'apps/kv-server/test/image.test.ts',
  'apps/kv-server/test/kills.test.ts',
  'apps/kv-server/test/local-cluster.test.ts',
  'apps/kv-server/test/membership.test.ts',
  'apps/kv-server/test/migration/command.test.ts',
  'apps/kv-server/test/moving-guide.test.ts',
  'apps/kv-server/test/parallel-writes.test.ts',
  'apps/kv-server/test/restoring.test.ts',
  'apps/kv-server/test/state-on-disk.test.ts',
  'apps/kv-server/test/tls.test.ts',
  'apps/playground/test/playground.browser.test.ts',
  'packages/simulator/test/browser.test.ts',
].map((path) => fileURLToPath(new URL(`../../${path}`, import.meta.url)))
