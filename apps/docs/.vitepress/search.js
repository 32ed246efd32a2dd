/**
 * Decides what the search indexes, and how it ranks the results.
 *
 * The section that defines a name is indexed with the extra term `^name$`. A query that consists of
 * one name also searches for that term, which outweighs all mentions of the name.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { linksOf } from '../../../tooling/tasks/markdown.js'
import { SITE } from './routes.js'

const read = (route) => readFileSync(join(SITE, route), 'utf8')
const exact = (names) => names.map((name) => ` ^${name}$ `).join('')
const findCodes = (text) => text.match(/(?<=[`'"])[A-Z][A-Z_]{2,}(?=[`'"])/g) ?? []

/** Marks each table row that begins with an error code as the code's definition. */
const markCodes = (page) => page.replaceAll(/^\| `[^|]+/gm, (cell) => cell + exact(findCodes(cell)))

function namesOfMethod(name, owner, seenMethods) {
  // The manual calls an instance of `RunningNode` "node".
  const instance = owner.replace(/.+(?=[A-Z])/, '').toLowerCase()
  // The dozen methods named `snapshot` must not displace the guides about snapshots.
  const isFoundAlone = /[A-Z]/.test(name) || !seenMethods.has(name)
  seenMethods.add(name)
  return [`${name}()`, `${owner}.${name}`, `${instance}.${name}`, ...(isFoundAlone ? [name] : [])]
}

/** Reduces an API page to its headings, each followed by the names that the section defines. */
function outlineApi(page, seenMethods) {
  let owner
  const textOf = (section) => {
    const [, level, name, call = ''] = /^(#+) (\w+)(\(\))?/.exec(section.replaceAll('\\_', '_'))
    if (level === '#') return 'API'
    if (level === '#####' && call) return exact(namesOfMethod(name, owner, seenMethods))
    const properties = section.match(/(?<=^\| <a id="api-property-\S+<\/a> `)\w+/gm) ?? []
    if (level !== '###' || section.includes('\nRe-exports ')) return properties.join(' ')
    owner = name
    return exact([name, name + call, ...(name.endsWith('Code') ? findCodes(section) : [])])
  }
  const sections = page.split(/^(?=#+ \w)/m)
  return sections.map((section) => `${section.split('\n')[0]}\n\n${textOf(section)}\n\n`).join('')
}

/** Returns the outline of each API page. The index page lists the core packages first. */
function outlineApiPages() {
  const seenMethods = new Set()
  const routes = linksOf(read('api/index.md')).filter((link) => !link.startsWith('../'))
  return new Map(
    routes.map((link) => [`api/${link}`, outlineApi(read(`api/${link}`), seenMethods)]),
  )
}

const apiOutlines = outlineApiPages()

function render(source, env, markdown) {
  const route = env.relativePath
  // Listings of directories and copies of other files are not part of the manual.
  if (/^repository\/(?!.*[A-Z]\.md$)/.test(route)) return ''
  if (!apiOutlines.has(route)) return markdown.render(markCodes(source), env)
  // Headings such as "Properties" are dropped only now, because they affect the anchors of the others.
  const html = markdown.render(apiOutlines.get(route), env)
  return html.replaceAll(/^<h(4.*|\d.*\n(?!<p>))/gm, '')
}

/** VitePress serializes the functions in `miniSearch` for the browser, so they must be self-contained. */
export const searchOptions = {
  _render: render,
  miniSearch: {
    options: {
      tokenize: (text, field) => {
        // A name with underscores is found both as a whole and by its parts.
        const words = (text.match(/\^\S+\$|(?:_|[^\s\p{P}])+/gu) ?? []).flatMap((word) =>
          /^\w+_/.test(word) ? [word, ...word.split('_')] : word,
        )
        const name = field === undefined && /^(\w+\.)?(\w+)(\(\))?$/.exec(text.trim())
        if (!name) return words
        const [, owner, member, call = ''] = name
        return [...words, `^${member}${call}$`, ...(owner ? [`^${owner}${member}$`] : [])]
      },
      processTerm: (term) => {
        // Only case distinguishes the type `Storage` and the code `BUSY` from ordinary words.
        if (term.startsWith('^')) return /[a-z][A-Z]|_/.test(term) ? term.toLowerCase() : term
        // Drops stop words and strips suffixes, so that "retrying" finds "retries".
        return /^(an?|and|as|for|how|in|of|on|the|to|with)$/i.test(term)
          ? null
          : term.toLowerCase().replace(/(?<=...)(ying|ies|ied|y|ing|ed|es|e|(?<!s)s)$/, '')
      },
    },
    searchOptions: {
      boostTerm: (term) => (term.startsWith('^') ? 1000 : term.includes('_') ? 10 : 1),
      // Short stems would match too many unrelated words, and codes would match each other.
      fuzzy: (term) => (term.length > 6 && !/[\^_]/.test(term) ? 1 : false),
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
}
