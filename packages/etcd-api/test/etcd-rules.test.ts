import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'

const page = new URL('etcd-rules.md', import.meta.url)
const links = [...readFileSync(page, 'utf8').matchAll(/\[([^\]]+)\]\(([^)]+)\)/g)].map(
  ([, title = '', to = '']) => ({ title, to }),
)

test('all files linked from etcd-rules.md exist', () => {
  const missing = links.filter(({ to }) => !existsSync(new URL(to, page)))
  expect(missing).toEqual([])
})

test('all tests cited in etcd-rules.md exist', () => {
  // Skip links that cite a file instead of a test.
  const cited = links
    .filter(({ title }) => title !== 'differential tests')
    .filter(({ to }) => to.endsWith('.test.ts'))
  expect(cited.length).toBeGreaterThan(150)
  const gone = cited.filter(({ title, to }) => {
    const source = readFileSync(fileURLToPath(new URL(to, page)), 'utf8')
    return !["'", '"', '`'].some((quote) => source.includes(`${quote}${title}${quote}`))
  })
  expect(gone).toEqual([])
})
