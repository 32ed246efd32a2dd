import { setTimeout } from 'node:timers/promises'
import { ClientError } from '@coracle/etcd-client'

/**
 * Repeats a step until disposed. Client errors are expected during migration and ignored. Other
 * errors are rethrown on disposal.
 */
export function repeat(pauseMs: number, step: () => Promise<unknown>): AsyncDisposable {
  const end = new AbortController()
  const run = async (): Promise<void> => {
    while (!end.signal.aborted) {
      await step().catch((error: unknown) => {
        if (!(error instanceof ClientError)) throw error
      })
      await setTimeout(pauseMs)
    }
  }
  const settled = Promise.allSettled([run()])
  return {
    async [Symbol.asyncDispose]() {
      end.abort()
      const [outcome] = await settled
      if (outcome.status === 'rejected') throw outcome.reason
    },
  }
}
