/** Shared background work must not inherit any caller's `AsyncLocalStorage` context. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, test } from 'vitest'
import { kvStateMachine } from '../src/index.ts'
import { taskScheduler } from '../src/tasks/scheduler.ts'
import { loop, open, SlowFiles, until } from './on-disk.ts'
import { applyPut } from './requests.ts'
import { watch, watchRequest } from './watchers.ts'

const user = new AsyncLocalStorage<string>()
const USERS = ['ada', 'bob']

test("watch callbacks do not inherit the caller's async context", async () => {
  const machine = user.run('service', () => kvStateMachine())
  const seen: unknown[] = []
  using stream = machine.watchStream(loop)
  applyPut(machine, 'a')
  const request = watchRequest('a', '', { startRevision: 1 })
  for (const name of USERS)
    user.run(name, () => watch(stream, request, () => seen.push(user.getStore())))
  await until(() => seen.length === USERS.length)
  expect(seen).toEqual(['service', 'service'])
})

test("a resumed task does not inherit the caller's async context", async () => {
  const scheduler = user.run('service', () => taskScheduler(loop))
  function* task() {
    yield
    return user.getStore()
  }
  const results = USERS.map(async (name) => await user.run(name, () => scheduler.run(task())))
  expect(await Promise.all(results)).toEqual(['service', 'service'])
})

test("onFault does not inherit the caller's async context", async () => {
  const seen: unknown[] = []
  const onFault = (): void => void seen.push(user.getStore())
  await using machine = await user.run('service', () => open(new SlowFiles(), { onFault }))
  const fault = { kind: 'read', file: null, error: new Error('EIO'), isFatal: false } as const
  user.run('ada', () => machine.disk!.report(fault))
  expect(seen).toEqual(['service'])
})
