import { fileStorage } from '@coracle/storage-file'
import { expect, test, vi } from 'vitest'
import { startInThisThread } from '../src/member/start-member.ts'

vi.mock('@coracle/storage-file', { spy: true })

test.each([
  ['a worker thread', { maySendProposals: () => true, onNode() {} }, true],
  ['the main thread', undefined, false],
])(
  'a member on %s tells its log whether it may block the thread',
  async (_, hooks, hasOwnThread) => {
    vi.mocked(fileStorage).mockImplementation((options) => {
      throw Object.assign(new Error('not opened'), options)
    })
    const starting = startInThisThread({ stateMachine: {} as never, location: 'unused' }, hooks)
    await expect(starting).rejects.toMatchObject({ hasOwnThread })
  },
)
