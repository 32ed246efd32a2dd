import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { defineConfig } from 'vitepress'
import { anchorOf } from '../../../tooling/tasks/markdown.js'
import { linksToRoutes, MANUAL, PLAYGROUND, routeOf, SITE, targetOf } from './routes.js'
import { anchorCodes, searchOptions } from './search.js'

/** Builds sidebar items from a list of links, which may be nested. */
function itemsOf(page, list) {
  return [...list.matchAll(/^(?:-|\d+\.) \[(.+?)\]\((.+?)\).*((?:\n {2}.*)*)/gm)].map(
    ([, text, link, nested]) => {
      const item = { text, link: `/${routeOf(targetOf(MANUAL + page, link))}` }
      const items = itemsOf(page, nested.replaceAll('\n  ', '\n'))
      return items.length === 0 ? item : { ...item, collapsed: true, items }
    },
  )
}

/** Builds sidebar groups from the headings and link lists of an index page. */
function groupsOf(page, source = readFileSync(join(SITE, page), 'utf8'), level = '##') {
  const [, ...sections] = source.split(`\n${level} `)
  return sections
    .filter((section) => /^(-|\d+\.) \[/m.test(section))
    .map((section) => {
      const links = itemsOf(page, section.split('\n#')[0])
      const items = [...links, ...groupsOf(page, section, `${level}#`)]
      // VitePress expands the group that contains the current page.
      return { text: section.split('\n')[0], collapsed: true, items }
    })
}

/** Returns a group for each section of the manual. A product's group ends with its API reference. */
function sidebar() {
  const groups = groupsOf('README.md')
  for (const reference of groupsOf('api/index.md')) {
    const group = groups.find(({ text }) => text === reference.text)
    if (group === undefined) throw new Error(`README.md has no section "${reference.text}"`)
    group.items.push({ ...reference, text: 'API reference' })
  }
  return groups.with(0, { ...groups[0], collapsed: false })
}

/** Renders `mermaid` code blocks as diagrams, as GitHub does. */
function diagrams(markdown) {
  const { fence } = markdown.renderer.rules
  markdown.renderer.rules.fence = (tokens, index, ...rest) =>
    tokens[index].info === 'mermaid'
      ? `<Diagram source="${markdown.utils.escapeHtml(tokens[index].content)}" />`
      : fence(tokens, index, ...rest)
}

/**
 * Marks the tables that contain sentences, and labels their cells, so that the stylesheet can show
 * each row as a block. Tables of figures keep their columns.
 */
function stackedTables(markdown) {
  markdown.core.ruler.push('stacked-tables', ({ tokens }) => {
    let table, labels, column
    for (const [at, token] of tokens.entries()) {
      const text = tokens[at + 1]?.children
        ?.map(({ type, content }) => (type === 'html_inline' ? '' : content))
        .join('')
      if (token.type === 'table_open') [table, labels] = [token, []]
      if (token.type === 'tr_open') column = 0
      if (token.type === 'th_open') labels.push(text)
      if (token.type !== 'td_open') continue
      token.attrSet('data-label', labels[column])
      if (text.length > 40) table.attrSet('class', 'stacked')
      column += 1
    }
  })
  // The rule of VitePress omits the attributes.
  markdown.renderer.rules.table_open = (tokens, at) =>
    `<table tabindex="0"${markdown.renderer.renderAttrs(tokens[at])}>`
}

/** Escapes `<name>` in prose, which Vue would parse as an element. TypeDoc's HTML tags are kept. */
function bracketsAsText(markdown) {
  markdown.renderer.rules.html_inline = (tokens, place) => {
    const { content } = tokens[place]
    return /^<(?!\/?(a|br|code|pre)\b)/.test(content) ? markdown.utils.escapeHtml(content) : content
  }
}

export default defineConfig({
  title: 'Coracle',
  description: 'Pluggable Raft consensus for TypeScript, and an etcd-compatible key-value store',
  head: [['link', { rel: 'icon', href: '/icon.svg' }]],
  outDir: 'dist',
  rewrites: { 'README.md': 'index.md' },
  ignoreDeadLinks: 'localhostLinks',
  markdown: {
    anchor: { slugify: anchorOf },
    attrs: { disable: true },
    config: (markdown) =>
      markdown
        .use(linksToRoutes)
        .use(bracketsAsText)
        .use(diagrams)
        .use(stackedTables)
        .use(anchorCodes),
  },
  // The search index is large, but loads on demand.
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  themeConfig: {
    logo: '/icon.svg',
    outline: [2, 3],
    nav: [
      { text: 'Manual', link: '/', activeMatch: '^/(?!api/)' },
      { text: 'API', link: '/api/', activeMatch: '^/api/' },
      { text: 'Playground', link: PLAYGROUND, target: '_self' },
    ],
    sidebar: sidebar(),
    search: { provider: 'local', options: searchOptions },
  },
})
