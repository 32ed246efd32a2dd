/** Reads links, headings and commands from a page of Markdown, for the site and for tests. */

/** @param {string} page */
const withoutBlocks = (page) => page.replaceAll(/^ *```.*?^ *```$/gms, '')

/**
 * The targets of all links and pictures, except URLs.
 * @param {string} page
 */
export function linksOf(page) {
  return [...withoutBlocks(page).matchAll(/\]\((?!\w+:)([^)\s]+)\)/g)].map(([, link = '']) => link)
}

/**
 * The anchor of a heading, made as GitHub makes it, so that a link works there and on the site.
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
 * The lines that install our packages from a clone, with the names of these and of any others.
 * @param {string} page
 */
export function findInstallLines(page) {
  return [...page.matchAll(/^npm install .*\$\(.* vendor (.+)\)(.*)/gm)].map(
    ([command, ours = '', others = '']) => ({
      command,
      ours: ours.split(' ').map((name) => `@coracle/${name}`),
      others: others.match(/\S+/g) ?? [],
    }),
  )
}

/**
 * The content of each block of code in one of these languages.
 * @param {string} page
 * @param {readonly string[]} languages
 */
export function findBlocks(page, languages) {
  return [...page.matchAll(/^```(\w*)\n(.*?)^```$/gms)]
    .filter(([, language = '']) => languages.includes(language))
    .map(([, , code = '']) => code)
}
