import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { defineConfig } from 'vitepress'
import { anchorOf } from '../../../tooling/tasks/markdown.js'
import { linksToRoutes, MANUAL, routeOf, SITE, targetOf } from './routes.js'

/** A table of contents as a sidebar: a heading for each section that lists pages. */
function sidebarOf(page) {
  const [, ...parts] = readFileSync(join(SITE, page), 'utf8').split(/^## /m)
  return parts
    .filter((part) => /^- \[/m.test(part))
    .map((part) => ({
      text: part.split('\n')[0],
      collapsed: false,
      items: [...part.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(([, text, link]) => ({
        text,
        link: `/${routeOf(targetOf(MANUAL + page, link))}`,
      })),
    }))
}

/** The search finds the API by its names, and leaves out listings and indexes of tests. */
function searchable(source, route) {
  if (route.startsWith('api/')) return source.match(/^(#|###) .*/gm).join('\n\nAPI\n\n') + '\n\nAPI'
  return /^repository\/(?!.*[A-Z]\.md$)/.test(route) ? '' : source
}

/** Vue would take a `<name>` in a sentence for an element. Only TypeDoc writes HTML. */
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
    config: (markdown) => markdown.use(linksToRoutes).use(bracketsAsText),
  },
  // The index of the search is large, and loads only when it is used.
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  themeConfig: {
    logo: '/icon.svg',
    outline: [2, 3],
    nav: [
      { text: 'Manual', link: '/', activeMatch: '^/(?!api/)' },
      { text: 'API', link: '/api/', activeMatch: '^/api/' },
      { text: 'Playground', link: '/playground/index.html', target: '_self' },
    ],
    sidebar: { '/api/': sidebarOf('api/index.md'), '/': sidebarOf('README.md') },
    search: {
      provider: 'local',
      options: {
        miniSearch: {
          searchOptions: {
            combineWith: 'AND',
            // Who searches for "downgrade" wants the guide, and not the types of that name.
            boostDocument: (id) =>
              id.startsWith('/operate/') ? 3 : id.startsWith('/api/') ? 0.5 : 1,
          },
        },
        _render: (source, env, markdown) =>
          markdown.render(searchable(source, env.relativePath), env),
      },
    },
  },
})
