import { freeAddresses } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { defineMachine } from '../src/index.ts'
import { directory, startInRealTime } from './support.ts'

const selling = (count: number) =>
  defineMachine({
    initial: () => ({ sold: 0 }),
    commands: { book: ({ state }) => void (state.sold += count) },
  })

test.each([
  ['all members', [true, true, true]],
  ['the edited member', [false, false, true]],
])('an edited helper cannot acknowledge a call with workerThread on %s', async (_, threads) => {
  const founders = await freeAddresses(3)
  const [, , edited] = await Promise.all(
    [1, 1, 2].map(async (count, at) =>
      startInRealTime(selling(count), {
        founders,
        address: founders[at]!,
        insecure: true,
        location: await directory(),
        workerThread: threads[at],
      }),
    ),
  )
  await edited!.commands.book()
  expect(await edited!.read(({ sold }) => sold)).toBe(1)
})
