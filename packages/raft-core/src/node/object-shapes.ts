/**
 * Keeps the code for proposals optimized while a process is idle. **This relies on V8's heuristics,** and only
 * affects speed. Measure it with the bursts of `pnpm bench libraries` on each new Node.js.
 *
 * After about eight idle seconds, V8 collects the hidden classes that no object has, and discards all
 * code that was compiled for them (`--trace-deopt`: "embedded weak objects cleared"). A literal keeps its own
 * class. Instances, and objects that receive their fields later, need a sample that stays alive.
 */
import { Reader, Writer } from '../codec/bytes.ts'
import { decodeMessage, encodeMessage } from '../codec/messages.ts'
import { createEntry } from '../codec/create-entry.ts'
import type { Message } from '../messages.ts'
import { ORIGIN } from '../types.ts'
import { MetricRecorder } from './metrics/recorder.ts'
import { createApplied, NO_COMMAND, Proposal } from './proposals/proposal.ts'

const samples: unknown[] = []

export function keepObjectShapes(): void {
  if (samples.length > 0) return
  const ends = { from: 'a', to: 'b' }
  // Like a real cluster id, this one is too large for a small integer.
  const tail = { clusterId: 2 ** 52, receipts: { completeFrom: 1, batches: [] } }
  const common = { ...ends, ...tail, term: 1, commitIndex: 0, round: 0 }
  const entry = createEntry(1, 1, 'command', NO_COMMAND)
  const messages: readonly Message[] = [
    { ...common, type: 'append-entries', prevLog: ORIGIN, entries: [entry] },
    { ...common, type: 'heartbeat', address: '' },
  ]
  const proposal = new Proposal({
    command: NO_COMMAND,
    serial: 0,
    deadline: 0,
    isWanted: undefined,
    isUrgent: false,
    isCommitEnough: false,
    recorder: new MetricRecorder(),
  })
  samples.push(new Reader(NO_COMMAND), new Writer(), proposal, createApplied(proposal, null))
  for (const message of messages) samples.push(decodeMessage(encodeMessage(message), ends))
}
