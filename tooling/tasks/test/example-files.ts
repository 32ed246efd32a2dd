/**
 * Long examples are files in `apps/docs/examples`, which a page links to. The page can quote such a
 * file in an excerpt: a code block that starts with the comment `From NAME`, and in which the
 * comment `...` stands for omitted lines.
 */
import { readFileSync } from 'node:fs'
import { basename, dirname, extname, join } from 'node:path/posix'
import { ROOT } from '@coracle/tooling-vitest/workspace'
import { findBlocks, linksOf } from '../markdown.js'

export const EXAMPLES = 'apps/docs/examples/'
const EXCERPT = /^(?:\/\/|#) From (\S+\.\w+)\n/
const OMISSION = /^ *(?:\/\/|#) \.\.\.\n/m

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

/** Returns the paths of the example files that a page links to. */
export function linkedExamples(page: string): string[] {
  const targets = linksOf(read(page)).map((link) => join(dirname(page), link))
  return [...new Set(targets)].filter((path) => path.startsWith(EXAMPLES) && extname(path) !== '')
}

/**
 * Returns a page without its excerpts, followed by one code block for each example file that it
 * links to. The block of a TypeScript file starts with the comment `// NAME.mts`, like the modules
 * on a page.
 */
export function readPageWithExamples(page: string): string {
  const text = read(page).replaceAll(/^( *)```\w*\n *(.*?)^\1```$/gms, (block, _, code: string) =>
    EXCERPT.test(code) ? '' : block,
  )
  const blocks = linkedExamples(page).map((file) => {
    const start = file.endsWith('.mts') ? `ts\n// ${basename(file)}` : extname(file).slice(1)
    return `\`\`\`${start}\n${read(file)}\`\`\`\n`
  })
  return [text, ...blocks].join('\n')
}

/** Whether the parts of an excerpt appear in `source`, in order and with any indentation. */
export function isExcerptOf(excerpt: string, source: string): boolean {
  const unindented = (code: string): string => `\n${code.replaceAll(/^ +/gm, '')}`
  let rest = unindented(source)
  return excerpt.split(OMISSION).every((part) => {
    const lines = unindented(part)
    const at = rest.indexOf(lines)
    rest = rest.slice(at + lines.length - 1)
    return at !== -1
  })
}

/** Returns the excerpts that differ from their file, or whose file the page does not link to. */
export function findStaleExcerpts(page: string): string[] {
  return findBlocks(read(page)).filter((code) => {
    const name = EXCERPT.exec(code)?.[1]
    if (name === undefined) return false
    const file = linkedExamples(page).find((path) => path.endsWith(`/${name}`))
    return file === undefined || !isExcerptOf(code.replace(EXCERPT, ''), read(file))
  })
}
