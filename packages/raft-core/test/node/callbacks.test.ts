import { expect, onTestFinished, test, vi } from 'vitest'
import { guardHttpHandler } from '../../src/transport/callbacks.ts'
import { resolveNetworkOptions } from '../../src/transport/options.ts'
import { text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const BUG = new Error('bug')
const rejects = (): unknown => Promise.reject(BUG)
const throws = (): never => {
  throw BUG
}

/** Collects process warnings. */
function captureWarnings(): readonly string[] {
  const host = globalThis as unknown as { process: { emitWarning(message: string): void } }
  const warnings: string[] = []
  const spy = vi
    .spyOn(host.process, 'emitWarning')
    .mockImplementation((each) => warnings.push(each))
  onTestFinished(() => spy.mockRestore())
  return warnings
}

test.each(['trace', 'onWarning'])(
  'the rejections of an async %s cause one warning',
  async (name) => {
    const warnings = captureWarnings()
    await using world = new World()
    const options = { membership: voters('a'), [name]: rejects }
    const { node } = await world.start('a', options)
    expect(node.status().role).toBe('leader')
    // A member with an empty ID causes a warning.
    const peer = { id: '', address: 'b' }
    await Promise.allSettled([
      node.changeMembership([{ type: 'add-learner', peer }]),
      world.settle(),
    ])
    expect(warnings).toEqual([`the ${name} callback failed: Error: bug`])
  },
)

test('an isWanted that throws rejects only its own proposal', async () => {
  await using world = await World.of(['a'])
  const { node, machine } = world.at('a')
  const failed = watchOutcome(node.propose(text('x'), { isWanted: throws }))
  const other = watchOutcome(node.propose(text('y')))
  await world.settle()
  expect([failed.error(), other.state(), machine.state]).toEqual([BUG, 'done', ['y']])
})

test('the rejection of an async isWanted causes a warning', async () => {
  const warnings = captureWarnings()
  await using world = await World.of(['a'])
  watchOutcome(world.at('a').node.propose(text('x'), { isWanted: rejects as never }))
  await world.settle()
  expect(warnings).toEqual(['the isWanted callback failed: Error: bug'])
})

test.each([throws, rejects])(
  "a failure of a transport's trace causes a warning: %o",
  async (trace) => {
    const warnings = captureWarnings()
    const options = resolveNetworkOptions({
      id: 'a',
      cluster: 'c',
      listen: { path: 'unused' },
      trace,
    })
    options.trace({ type: 'connection-refused', remote: '', why: '' })
    await expect.poll(() => warnings).toEqual(['the trace callback failed: Error: bug'])
  },
)

test.each([throws, rejects])('a failure of onHttp closes the connection: %o', async (onHttp) => {
  const warnings = captureWarnings()
  const destroy = vi.fn<() => void>()
  guardHttpHandler(onHttp)({ destroy })
  await expect.poll(() => warnings).toEqual(['the onHttp callback failed: Error: bug'])
  expect(destroy).toHaveBeenCalledOnce()
})

test.each(['entries-appended', 'entries-committed', 'entries-applied', 'message-received'])(
  'every pending request settles if trace throws at %s',
  async (type) => {
    let isBroken = false
    await using world = await World.of(['a', 'b', 'c'], {
      trace(event) {
        if (isBroken && event.node === 'a' && event.type === type) throw new Error('a bug')
      },
    })
    const { node } = world.at('a')
    isBroken = true
    const requests = [
      node.propose(text('x')),
      node.propose(text('y')),
      node.read(),
      node.snapshot(),
    ]
    const outcomes = requests.map((request) => watchOutcome<unknown>(request))
    await world.settle()
    expect(await node.stopped).toBeInstanceOf(Error)
    expect(outcomes.map(({ state }) => state())).not.toContain('waiting')
  },
)

test('forwarded proposals settle if the transport throws', async () => {
  await using world = await World.of(['a', 'b', 'c'], { maxMessageBytes: 1 })
  Object.defineProperty(world.sent, 'push', { value: () => JSON.parse('broken') })
  const outcomes = ['x', 'y'].map((value) => watchOutcome(world.at('b').node.propose(text(value))))
  await world.settle()
  for (const { error } of outcomes) expect(error()).toMatchObject({ code: 'STOPPED' })
})
