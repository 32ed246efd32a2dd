/** What the site and the tests of the manual read from a page. */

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
 * As GitHub makes it, so that a link works there and on the site.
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
