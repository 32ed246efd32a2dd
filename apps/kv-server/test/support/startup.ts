/** Builds the arguments for tests that call the startup logic directly. */
import { systemEnvironment } from '@coracle/raft-core'
import { createLog } from '../../src/base/log/log.ts'
import { localFiles } from '../../src/member/data-dir/files.ts'
import { systemDns } from '../../src/member/discovery/dns.ts'
import { httpPeerClient } from '../../src/member/peers/peer-client.ts'
import type { FirstStartContext } from '../../src/member/start/first-start.ts'
import { openStorage } from '../../src/member/start/storage.ts'

export function startupContext(overrides: Partial<FirstStartContext> = {}): FirstStartContext {
  return {
    environment: systemEnvironment(),
    peerClient: httpPeerClient(() => null),
    dns: systemDns(),
    files: localFiles,
    openStorage,
    log: createLog('fatal', { write() {} }),
    signal: new AbortController().signal,
    ...overrides,
  }
}
