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

/**
 * A markdown-it plugin that gives an error code an anchor in the table row that defines it. Such a row
 * begins with code, or has a cell that only lists codes.
 */
export function anchorCodes(markdown) {
  markdown.core.ruler.push('code-anchors', ({ tokens }) => {
    const seen = new Set()
    for (const [at, { type, content, children }] of tokens.entries()) {
      if (type !== 'inline' || tokens[at - 1].type !== 'td_open') continue
      const beginsRow = tokens[at - 2].type === 'tr_open' && content.startsWith('`')
      if (!beginsRow && !/^(`[A-Z_]+`(, )?)+$/.test(content)) continue
      for (const token of children.filter(({ tag }) => tag === 'code')) {
        const [code] = findCodes(`'${token.content}'`)
        if (code === undefined || seen.has(code)) continue
        seen.add(code)
        token.attrSet('id', `code-${code}`)
      }
    }
  })
}

/** Ends each section with a subsection for each code that it defines, so that a result opens the row. */
function addCodeSections(html) {
  return html.replaceAll(/<h(\d).*?(?=<h\d|$)/gs, (section, level) => {
    const tag = `h${Number(level) + 1}`
    const subsections = [...section.matchAll(/ id="(code-([A-Z_]+))"/g)].map(
      ([, id, code]) => `<${tag}>${code}<a href="#${id}"></a></${tag}>${exact([code])}\n`,
    )
    return section + subsections.join('')
  })
}

/** The manual names an instance after the last word of its type, as in `node`, except for these. */
const INSTANCES = {
  // `node` is a RunningNode, which repeats the members of this base type.
  RaftNode: [],
  KvStore: ['kv', 'store'],
  OpenDatabase: ['db'],
  EtcdClient: ['etcd', 'client'],
}

function qualify(name, owner) {
  const instances = INSTANCES[owner] ?? [owner.replace(/.+(?=[A-Z])/, '').toLowerCase()]
  return [owner, ...instances].map((prefix) => `${prefix}.${name}`)
}

/** `path` is a name such as `get`, or `leases.get` for the method of a nested object. */
function namesOfMethod(path, owner, seen) {
  const name = path.split('.').at(-1)
  // The dozen methods named `snapshot` must not displace the guides about snapshots.
  const isFoundAlone = /[A-Z]/.test(name) || !seen.has(name)
  seen.add(name)
  const nested = path === name ? [] : [path]
  return [`${name}()`, ...qualify(path, owner), ...nested, ...(isFoundAlone ? [name] : [])]
}

/** Returns a subsection for each row of a table of properties, so that a result opens the row. */
function outlineProperties(section, owner, seen) {
  const rows = section.matchAll(/^\| <a id="(api-property-\S+)"><\/a> `(\w+)/gm)
  const subsections = [...rows].map(([, id, name]) => {
    // A name such as `lease` is also a word, and many types inherit the same option.
    const isFoundAlone = /[a-z][A-Z]/.test(name) && !seen.has(name)
    if (isFoundAlone) seen.add(name)
    const names = [...qualify(name, owner), ...(isFoundAlone ? [name] : [])]
    return `<h5>${name}<a href="#${id}"></a></h5>\n<p>${exact(names)}</p>`
  })
  return subsections.join('\n')
}

/** Reduces an API page to its headings, each followed by the names and codes that the section defines. */
function outlineApi(page, seen) {
  let owner
  const textOf = (section) => {
    const [, level, name, call = ''] = /^(#+) ([\w.]+)(\(\))?/.exec(section.replaceAll('\\_', '_'))
    if (level === '#') return 'API'
    if (level === '#####' && call) return exact(namesOfMethod(name, owner, seen))
    if (level !== '###') return outlineProperties(section, owner, seen)
    if (section.includes('\nRe-exports ')) return ''
    owner = name
    const names = exact([name, name + call, ...(name.endsWith('Code') ? findCodes(section) : [])])
    const rows = section.match(/^\| `[A-Z_]+`[^|]*\|/gm)
    return rows === null ? names : `${names}\n\n| |\n|---|\n${rows.join('\n')}`
  }
  const sections = page.split(/^(?=#+ \w)/m)
  return sections.map((section) => `${section.split('\n')[0]}\n\n${textOf(section)}\n\n`).join('')
}

/** Returns the outline of each API page. The index page lists the core packages first. */
function outlineApiPages() {
  const seen = new Set()
  const routes = linksOf(read('api/index.md')).filter((link) => !link.startsWith('../'))
  return new Map(routes.map((link) => [`api/${link}`, outlineApi(read(`api/${link}`), seen)]))
}

const apiOutlines = outlineApiPages()

function render(source, env, markdown) {
  const route = env.relativePath
  // Listings of directories and copies of other files are not part of the manual.
  if (/^repository\/(?!.*[A-Z]\.md$)/.test(route)) return ''
  if (!apiOutlines.has(route)) return addCodeSections(markdown.render(source, env))
  // Headings such as "Properties" are dropped only now, because they affect the anchors of the others.
  const html = markdown.render(apiOutlines.get(route), env)
  return addCodeSections(html.replaceAll(/^<h(4.*|\d.*\n(?!<p>))/gm, ''))
}

/** VitePress serializes the functions in `miniSearch` for the browser, so they must be self-contained. */
export const searchOptions = {
  _render: render,
  miniSearch: {
    options: {
      tokenize: (text, field) => {
        // A name with underscores is found both as a whole and by its parts.
        const words = (text.match(/\^\S+\$|[\p{L}\p{N}_]+/gu) ?? []).flatMap((word) =>
          /^\w+_/.test(word) ? [word, ...word.split('_')] : word,
        )
        if (field !== undefined) return words
        // A name can be pasted with its quotes, backticks, `await` or arguments.
        const code = text.replaceAll(/[`'"]/g, '').trim()
        const name = /^(?:await )?(?:\w+\.)*?(\w+\.)?(\w+)(\(.*)?$/.exec(code)
        if (!name) return words
        const [, owner, member, call] = name
        return [
          ...words,
          `^${member}${call ? '()' : ''}$`,
          ...(owner ? [`^${owner}${member}$`] : []),
        ]
      },
      processTerm: (term, field) => {
        // Only case distinguishes the type `Storage` and the code `BUSY` from ordinary words.
        if (term.startsWith('^')) return /[a-z][A-Z]|_/.test(term) ? term.toLowerCase() : term
        // Drops stop words and strips suffixes, so that "retrying" finds "retries".
        const stopWords =
          /^(an?|and|are|as|be|can|do|does|for|from|how|i|if|in|is|it|my|of|on|or|should|the|there|to|we|what|when|where|which|why|with|you|your)$/i
        if (stopWords.test(term)) return null
        const stem = term.toLowerCase().replace(/(?<=...)(ying|ies|ied|y|ing|ed|es|e|(?<!s)s)$/, '')
        // A query uses only the first stem of its synonyms. The index keeps both, for incomplete words.
        const synonyms = [
          ['remov', 'delet', 'eras'],
          ['tls', 'ssl', 'mtls'],
          ['director', 'folder'],
        ].find((stems) => stems.indexOf(stem) > 0)
        if (!synonyms) return stem
        return field === undefined ? synonyms[0] : [stem, synonyms[0]]
      },
    },
    searchOptions: {
      // The qualified name `client.get` outweighs the core's `get`.
      boostTerm: (term) =>
        term.startsWith('^') ? (term.includes('.') ? 1e7 : 1000) : term.includes('_') ? 10 : 1,
      // Short stems would match too many unrelated words, and codes would match each other.
      fuzzy: (term) => (term.length > 6 && !/[\^_]/.test(term) ? 1 : false),
      boostDocument: (id, term) => {
        const isCore =
          /^\/core\/|\/(raft-core(?!\/groups)|storage-(memory|level)|transport-(tcp|grpc)|kv-state-machine)\//.test(
            id,
          )
        const isRow = id.includes('#code-')
        // Among definitions, the core's come first. A package's own row precedes a guide's row, and the type.
        if (term.startsWith('^')) {
          const kind = isRow ? (/^\/(api|repository)\//.test(id) ? 20 : 10) : 1
          return kind * (isCore || id.startsWith('/reference/') ? 100 : 1)
        }
        // Otherwise, the core's guides rank above other guides, design pages and history, and symbols, in that order.
        if (isRow || id.startsWith('/api/')) return 0.3
        if (/^\/(design|internals)\/|CHANGELOG|upgrade-to|src\/README/.test(id)) return 1
        return isCore ? 2.5 : 2
      },
    },
  },
}
