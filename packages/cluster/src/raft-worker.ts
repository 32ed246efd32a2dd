/** The entry point of the thread that `workerThread: true` starts. */
import { type MessagePort, parentPort } from 'node:worker_threads'
import type { ToMain } from './thread/shared/calls.ts'
import { Channel } from './thread/shared/channel.ts'
import { MemberHost } from './thread/worker/member-host.ts'

const main: ToMain = new Channel(parentPort as MessagePort, (error) => {
  // Rethrow to terminate the worker thread. The main thread then stops the member.
  throw error
})
main.serve({ start: (setup, waiting) => new MemberHost(main, setup).start(waiting) })
