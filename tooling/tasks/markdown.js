/** Extracts links, headings and code from Markdown, for the documentation site and tests. */

/** @param {string} page */
const withoutBlocks = (page) => page.replaceAll(/^ *```.*?^ *```$/gms, '')

/**
 * Returns all link and image targets, except absolute URLs.
 * @param {string} page
 */
export function linksOf(page) {
  return [...withoutBlocks(page).matchAll(/\]\((?!\w+:)([^)\s]+)\)/g)].map(([, link = '']) => link)
}

/**
 * Returns the contents of the code spans outside fenced blocks.
 * @param {string} page
 */
export function findInlineCode(page) {
  return [...withoutBlocks(page).matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code)
}

/**
 * Returns a heading's GitHub-style anchor, so that links work both on GitHub and on the site.
 * @param {string} heading
 */
export function anchorOf(heading) {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')
}

/** @param {string} page */
export function anchorsOf(page) {
  return [...withoutBlocks(page).matchAll(/^#+ (.*)/gm)].map(([, text = '']) => anchorOf(text))
}

/**
 * Finds the commands on a page that install Coracle packages. Returns each command and the packages
 * it installs. A command for the registry is returned in its `vendor` form, so that tests install
 * this checkout instead of the last release.
 * @param {string} page
 */
export function findInstallLines(page) {
  const vendored = page.replaceAll(
    /(?<=^npm install (--save-dev )?)@coracle\/\S+( @coracle\/\S+)*/gm,
    (names) => `$(npx -y pnpm@12 -C ../coracle vendor ${names.replaceAll('@coracle/', '')})`,
  )
  return [...vendored.matchAll(/^npm install .*\$\(.* vendor (.+)\)(.*)/gm)].map(
    ([command, ours = '', others = '']) => ({
      command,
      ours: ours.split(' ').map((name) => `@coracle/${name}`),
      others: others.match(/\S+/g) ?? [],
    }),
  )
}

/**
 * Returns the contents of a page's fenced code blocks. Indented blocks are dedented.
 * @param {string} page
 * @param {readonly string[]} [languages] Defaults to all languages.
 */
export function findBlocks(page, languages) {
  return [...page.matchAll(/^( *)```(\w*)[^\n]*\n(.*?)^\1```$/gms)]
    .filter(([, , language = '']) => languages?.includes(language) ?? true)
    .map(([, indent, , code = '']) => code.replaceAll(new RegExp(`^${indent}`, 'gm'), ''))
}
