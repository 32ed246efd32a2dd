/** Tests the built site in Chromium. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { launchChromium } from '../../../../tooling/test-support/browser.ts'
import { SITE } from '../routes.js'

const browser = await launchChromium()

async function open(path, width = 1280) {
  const page = await browser.newPage({ viewport: { width, height: 800 } })
  page.setDefaultTimeout(120_000)
  await page.route('**', (route) => {
    const { pathname } = new URL(route.request().url())
    const file = decodeURIComponent(pathname).replace(/\/$/, '/index.html')
    return route.fulfill({ path: join(SITE, 'dist', file) })
  })
  await page.goto(`http://localhost${path}`)
  await page.waitForFunction('document.querySelector("#app").__vue_app__')
  return page
}

const link = (page, name) => page.getByRole('link', { name, exact: true })
const waitForFrames = (page) =>
  page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')

await test('the search box opens the definition of an export, a method and a warning', async () => {
  const page = await open('/')
  for (const [query, url] of [
    ['startNode', /starting-a-node.html#startnode$/],
    ['node.backup()', /proposing-and-reading.html#backup$/],
    ['`leases.grant`', /reading-and-writing.html#leasesgrant$/],
    ['node.stopped', /proposing-and-reading.html#api-property-stopped$/],
    ['NO_LEADER', /errors.html#code-NO_LEADER$/],
  ]) {
    await page.getByRole('button', { name: 'Search' }).click()
    await page.getByRole('searchbox').fill(query)
    await page.waitForFunction(`${url}.test(document.querySelector('.result')?.href)`)
    await page.keyboard.press('Enter')
    await page.waitForURL(url)
    await page.locator(new URL(page.url()).hash).waitFor({ state: 'attached' })
    await assertShowsSection(page)
  }
})

async function assertShowsSection(page) {
  await waitForFrames(page)
  const { y } = await page.locator(new URL(page.url()).hash).boundingBox()
  assert.ok(y > 0 && y < 160, `${page.url()} is at ${y} pixels`)
}

await test('a link shows its section after a diagram has loaded', async () => {
  const page = await open('/repository/packages/raft-core/README.html')
  await link(page, 'overload').click()
  await page.locator('.diagram svg').waitFor()
  await assertShowsSection(page)
})

await test('a link shows its section after images have loaded, until the reader scrolls', async () => {
  const page = await open('/')
  // Not every browser compensates for content that grows above the viewport.
  await page.addStyleTag({ content: '* { overflow-anchor: none }' })
  let loadImages
  const mayLoad = new Promise((resolve) => (loadImages = resolve))
  await page.route('**/*.png', (route) => mayLoad.then(() => route.fallback()))
  await link(page, 'API').evaluate((a) => (a.href = '/server/console.html#diagnostics'))
  await link(page, 'API').click()
  await page.locator('#diagnostics').waitFor()
  await assertShowsSection(page)
  loadImages()
  await page.waitForFunction('[...document.images].every((image) => image.complete)')
  await assertShowsSection(page)

  await page.keyboard.press('Home')
  await page.waitForFunction('scrollY === 0')
  await page.addStyleTag({ content: 'img { display: none }' })
  await waitForFrames(page)
  assert.equal(await page.evaluate('scrollY'), 0)
})

await test('a method that is declared as a property shows its example', async () => {
  const page = await open('/api/raft-core/proposing-and-reading.html')
  const example = page.locator('pre', { hasText: 'node.backup()' })
  assert.match(await example.innerText(), /^await writeFile/m)
})

await test('the method of a nested object has its own section, with the lines of its example', async () => {
  const page = await open('/api/kv-state-machine/reading-and-writing.html')
  await link(page, 'leases.revoke').click()
  await assertShowsSection(page)
  const example = page.locator('pre', { hasText: 'kv.leases.revoke' })
  assert.match(await example.innerText(), /^await kv.leases.revoke\(lease\)$/m)
})

await test("startKvStore opens with the core's form", async () => {
  const page = await open('/api/kv-state-machine/starting-a-store.html')
  assert.match(await page.locator('pre').first().innerText(), /: Promise<KvStore>/)
})

await test('an API page lists its methods, and links to its guide and its own package', async () => {
  const page = await open('/api/raft-core/proposing-and-reading.html')
  const methods = await page.locator('h5', { hasText: '()' }).allInnerTexts()
  const listed = await page.locator('#methods + ul a').allInnerTexts()
  assert.deepEqual(
    listed,
    methods.map((heading) => heading.split('(')[0]),
  )
  await link(page, 'metrics').first().click()
  await assertShowsSection(page)
  const paths = await page
    .locator('.vp-doc p > a[href]')
    .evaluateAll((links) => links.map((a) => a.pathname))
  assert.deepEqual(
    new Set(paths.filter((path) => !path.startsWith('/api/raft-core/'))),
    new Set(['/repository/packages/raft-core/README.html']),
  )
})

await test('a stacked table shows the heading of every column', async () => {
  const page = await open('/repository/packages/raft-core/README.html', 390)
  const table = page.locator('table.stacked').first()
  const headings = await table.locator('th').allTextContents()
  const labels = await table
    .locator('tbody tr:first-child td')
    .evaluateAll((cells) => cells.map((cell) => getComputedStyle(cell, '::before').content))
  assert.deepEqual(
    labels.map((label) => label.replaceAll(/^"|:? "$/g, '')),
    headings,
  )
})

await test('the sidebar presents the core before the other products', async () => {
  const page = await open('/')
  const groups = await page.locator('.VPSidebar h2').allInnerTexts()
  assert.deepEqual(groups.slice(0, 2), ['Start here', 'Core packages'])
})

await test('tables of options are neither cut off nor squeezed', async () => {
  for (const [path, width] of [
    ['/core/options.html', 390],
    ['/server/flags.html', 390],
    ['/api/raft-core/starting-a-node.html', 390],
    ['/api/raft-core/starting-a-node.html', 1280],
  ]) {
    const page = await open(path, width)
    const squeezed = await page.locator('td').evaluateAll((cells) =>
      cells
        .filter((cell) => cell.textContent.length > 80)
        .filter(
          (cell) =>
            cell.offsetWidth < 300 ||
            cell.offsetLeft + cell.offsetWidth > cell.offsetParent.offsetWidth,
        )
        .map((cell) => cell.textContent),
    )
    assert.deepEqual(squeezed, [], `${path} at ${width} pixels`)
  }
})

await test('the manual and the playground link to each other', async () => {
  const page = await open('/repository/apps/playground/README.html')
  await link(page, 'includes the playground').click()
  await page.getByRole('heading', { name: 'Raft playground' }).waitFor()
  await link(page, 'Manual').click()
  await page.getByRole('button', { name: 'Search' }).waitFor()
})

await browser.close()
