import { describe, expect, test } from 'vitest'
import { openScreen } from '../../../src/tools/cluster/screen.ts'
import { renderTable, type Row } from '../../../src/tools/cluster/table.ts'
import { progressBar } from '../../../src/base/terminal/status-line.ts'

function output(isTTY: boolean): { stream: NodeJS.WriteStream; text: () => string } {
  let text = ''
  const stream = { isTTY, write: (chunk: string) => (text += chunk) }
  return { stream: stream as unknown as NodeJS.WriteStream, text: () => text }
}

describe('with piped output', () => {
  test('the status table is printed only once', () => {
    const { stream, text } = output(false)
    const screen = openScreen(stream)
    screen.show(['one'])
    screen.show(['two'])
    screen.say('a change')
    screen.leave()
    expect(text()).toBe('one\na change\n')
  })
})

describe('on a terminal', () => {
  test('the status table is updated in place at the bottom of the output', () => {
    const { stream, text } = output(true)
    const screen = openScreen(stream)
    screen.show(['a', 'b'])
    screen.show(['a', 'b'])
    screen.say('a change')
    screen.show(['c'])
    screen.leave()
    screen.say('the end')
    expect(text()).toBe('a\nb\n\r\x1b[2A\x1b[0Ja change\na\nb\n\r\x1b[2A\x1b[0Jc\n\rthe end\n')
  })
})

test('shows a progress bar for each phase on a terminal, then clears it', () => {
  const { stream, text } = output(true)
  {
    using bar = progressBar(Object.assign(stream, { columns: 80 }))
    const count = bar.begin('restoring', 1_000)
    for (const bytes of [500, 1, 499]) count(bytes)
  }
  const [half, full] = ['='.repeat(15).padEnd(30), '='.repeat(30)]
  expect(text()).toBe(`\r\x1b[Krestoring [${half}] 50 %\r\x1b[Krestoring [${full}] 100 %\r\x1b[K`)
  const pipe = output(false)
  progressBar(pipe.stream).begin('restoring', 1)(1)
  expect(pipe.text()).toBe('')
})

test('the status table includes unresponsive members', () => {
  const up: Row = { name: 'infra1', role: 'leader', term: 2, revision: 10, pid: 7, url: 'http://a' }
  const down: Row = {
    name: 'infra2',
    role: 'down',
    term: null,
    revision: null,
    pid: null,
    url: 'u',
  }
  // oxlint-disable-next-line no-control-regex -- colours
  const plain = renderTable([up, down]).map((line) => line.replaceAll(/\x1b\[\d+m/g, ''))
  expect(plain).toEqual([
    '  MEMBER  ROLE    TERM  REVISION  CLIENT URL  PID',
    '  infra1  leader  2     10        http://a    7',
    '  infra2  down    -     -         u           -',
  ])
})
