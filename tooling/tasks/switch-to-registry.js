/** Makes the documents install from npm. See "The first publication to npm" in the manual. */
import { readFileSync, writeFileSync } from 'node:fs'
import { git } from './packing/branch.js'
import { forRegistry } from './packing/registry-docs.js'

const pages = git(['ls-files', '*.md', '*.md.template']).split('\n')
// Convert all pages first, so that an error changes nothing.
const texts = pages.map((page) => forRegistry(page, readFileSync(page, 'utf8')))
for (const [at, page] of pages.entries()) writeFileSync(page, texts[at])
