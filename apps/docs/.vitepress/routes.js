/**
 * Pages link to files, so that they read well in the repository. The site has a copy of each linked
 * file outside the manual. Paths are relative to the repository, and routes to the site.
 */
import { existsSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
export const MANUAL = 'apps/docs/'
export const SITE = join(ROOT, MANUAL)
export const COPIES = 'repository/'
export const PLAYGROUND = '/playground/index.html'

export const isFolder = (path) => statSync(join(ROOT, path)).isDirectory()

/** Resolves a link to a file, or to a directory's README. Returns null for URLs and anchors. */
export function targetOf(page, link) {
  if (/^(\w+:|#|\/)/.test(link)) return null
  const path = posix.join(posix.dirname(page), link.split('#')[0]).replace(/\/$/, '')
  return existsSync(join(ROOT, path, 'README.md')) ? posix.join(path, 'README.md') : path
}

/** Whether VitePress reads the file in place. Example files are copied, like other source files. */
export const isInSite = (path) => path.startsWith(MANUAL) && !path.startsWith(`${MANUAL}examples/`)

export function routeOf(path) {
  if (isInSite(path)) return path.slice(MANUAL.length).replace(/^README/, 'index')
  if (isFolder(path)) return `${COPIES}${path}/index.md`
  // Browsers download most other types, instead of showing them.
  return /\.(md|png|svg)$/.test(path) ? COPIES + path : `${COPIES}${path}.txt`
}

const pathOf = (route) => (route.startsWith(COPIES) ? route.slice(COPIES.length) : MANUAL + route)

/** A markdown-it plugin that converts file links to site routes. */
export function linksToRoutes(markdown) {
  markdown.core.ruler.push('routes', ({ tokens, env }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      const attribute = token.type === 'image' ? 'src' : 'href'
      const link = token.attrGet(attribute)
      const target = link === null ? null : targetOf(pathOf(env.relativePath), link)
      if (target === null) continue
      // A link to the playground's directory opens the playground, which is not a VitePress page.
      const isPlayground = target === 'apps/playground/README.md' && !link.includes('README')
      if (isPlayground) token.attrSet('target', '_self')
      const route = isPlayground ? PLAYGROUND : `/${routeOf(target)}`
      token.attrSet(attribute, route + link.replace(/^[^#]*/, ''))
    }
  })
}
