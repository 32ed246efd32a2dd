import { expect, test } from 'vitest'
import { newReport, type Report, Violation } from '../src/report.ts'
import { type Subscription, newWatchChecker, type WatchChecker } from '../src/load/watch-checker.ts'

function setUp(): {
  report: Report
  checker: WatchChecker
  one: Subscription
  two: Subscription
} {
  const report = newReport()
  const checker = newWatchChecker(report)
  return { report, checker, one: checker.subscribe('one'), two: checker.subscribe('two') }
}

function violationIn({ signal }: Report): string | null {
  const reason: unknown = signal.reason
  return reason instanceof Violation ? `${reason.rule}: ${reason.message}` : null
}

test('accepts identical event streams regardless of delivery and acknowledgement order', () => {
  const { report, checker, one, two } = setUp()
  checker.acknowledged(3, 'a', '2')
  one.receive(2, 'put a 1')
  one.receive(3, 'put a 2')
  two.receive(2, 'put a 1')
  two.receive(3, 'put a 2')
  two.receive(5, 'delete a')
  one.receive(5, 'delete a')
  checker.acknowledged(2, 'a', '1')
  expect(violationIn(report)).toBeNull()
  expect(checker.receivedByAll).toBe(5)
})

test('detects an event missed by either watcher', () => {
  const late = setUp()
  late.one.receive(2, 'put a 1')
  late.one.receive(3, 'put a 2')
  late.two.receive(3, 'put a 2')
  expect(violationIn(late.report)).toContain('two received revision 3')
  const early = setUp()
  early.one.receive(3, 'put a 2')
  early.two.receive(2, 'put a 1')
  expect(violationIn(early.report)).toContain('others received 3')
})

test('detects an acknowledged write missed by all watchers', () => {
  const before = setUp()
  before.checker.acknowledged(2, 'a', '1')
  before.one.receive(3, 'put a 2')
  expect(violationIn(before.report)).toContain('revision 2 was acknowledged as "put a 1"')
  const after = setUp()
  after.one.receive(1, 'put a 0')
  after.one.receive(3, 'put a 2')
  after.checker.acknowledged(2, 'a', '1')
  expect(violationIn(after.report)).toContain('watchers received nothing')
})

test('detects a duplicate event', () => {
  const { report, one } = setUp()
  one.receive(3, 'put a 1')
  one.receive(3, 'put a 1')
  expect(violationIn(report)).toContain('one received 3 after 3')
})

test('detects a write that was applied twice', () => {
  const { report, one } = setUp()
  one.receive(3, 'put a 1')
  one.receive(4, 'put a 1')
  expect(violationIn(report)).toContain('no duplicate write: put a 1, at revisions 3 and 4')
})
