import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { defineConfig } from 'vitepress'
import { anchorOf } from '../../../tooling/tasks/markdown.js'
import { linksToRoutes, MANUAL, routeOf, SITE, targetOf } from './routes.js'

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

/** Returns the reading path, and then one group per audience that ends with its API reference. */
function sidebar() {
  const api = groupsOf('api/index.md')
  const [path, ...audiences] = groupsOf('README.md')
  const groups = audiences.map((group) => {
    const reference = api.find(({ text }) => text === group.text)
    if (reference === undefined) throw new Error(`api.js has no section "${group.text}"`)
    return { ...group, items: [...group.items, { ...reference, text: 'API reference' }] }
  })
  return [{ ...path, collapsed: false }, ...groups]
}

/** Renders `mermaid` code blocks as diagrams, as GitHub does. */
function diagrams(markdown) {
  const { fence } = markdown.renderer.rules
  markdown.renderer.rules.fence = (tokens, index, ...rest) =>
    tokens[index].info === 'mermaid'
      ? `<Diagram source="${markdown.utils.escapeHtml(tokens[index].content)}" />`
      : fence(tokens, index, ...rest)
}

/** Returns the text to index: only headings for API pages, and nothing for file listings. */
function searchable(source, route) {
  if (route.startsWith('api/')) return source.match(/^(#|###) .*/gm).join('\n\nAPI\n\n') + '\n\nAPI'
  return /^repository\/(?!.*[A-Z]\.md$)/.test(route) ? '' : source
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
    config: (markdown) => markdown.use(linksToRoutes).use(bracketsAsText).use(diagrams),
  },
  // The search index is large, but loads on demand.
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  themeConfig: {
    logo: '/icon.svg',
    outline: [2, 3],
    nav: [
      { text: 'Manual', link: '/', activeMatch: '^/(?!api/)' },
      { text: 'API', link: '/api/', activeMatch: '^/api/' },
      { text: 'Playground', link: '/playground/index.html', target: '_self' },
    ],
    sidebar: sidebar(),
    search: {
      provider: 'local',
      options: {
        miniSearch: {
          options: {
            // Drops stop words and strips suffixes, so that "retrying" finds "retries". VitePress
            // serializes this function for the browser, so it cannot use imports.
            processTerm: (term) =>
              /^(an?|and|as|for|how|in|of|on|the|to|with)$/i.test(term)
                ? null
                : term.toLowerCase().replace(/(?<=...)(ying|ies|ied|y|ing|ed|es|e|(?<!s)s)$/, ''),
          },
          searchOptions: {
            // Short stems would match too many unrelated words.
            fuzzy: (term) => (term.length > 6 ? 1 : false),
            // Rank guides above design pages, and both above API symbols.
            boostDocument: (id) =>
              /^\/(start|build|operate)\//.test(id)
                ? 2
                : id.startsWith('/api/')
                  ? 0.3
                  : /^\/(design|internals)\//.test(id)
                    ? 1
                    : 1.5,
          },
        },
        _render: (source, env, markdown) =>
          markdown.render(searchable(source, env.relativePath), env),
      },
    },
  },
})
