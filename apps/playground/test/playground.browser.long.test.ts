import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { hasChromium, launchChromium } from '@coracle/tooling-test-support/browser'
import axe from 'axe-core'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import { beforeAll, expect, onTestFinished, test } from 'vitest'

let browser: Browser
let url: string
beforeAll(() => {
  const folder = mkdtempSync(join(tmpdir(), 'playground-'))
  execFileSync(process.execPath, [join(import.meta.dirname, '../build.js'), folder])
  url = pathToFileURL(join(folder, 'index.html')).href
  return () => rmSync(folder, { recursive: true })
})
beforeAll(async () => {
  browser = await launchChromium()
  return () => browser.close()
})

/** Opens the playground. Uncaught page errors and failed requests fail the test. */
async function open(address: string, options: BrowserContextOptions = {}): Promise<Page> {
  const page = await browser.newPage({ reducedMotion: 'reduce', offline: true, ...options })
  const faults: string[] = []
  page.on('pageerror', ({ message }) => faults.push(message))
  page.on('requestfailed', (request) => faults.push(request.url()))
  onTestFinished(async () => {
    await page.close()
    expect(faults).toEqual([])
  })
  await page.goto(url + address)
  return page
}

const button = (page: Page, name: string | RegExp) =>
  page.getByRole('button', { name, exact: true })
const textOf = (page: Page, name: string) => page.getByRole('region', { name }).innerText()

async function press(page: Page, ...names: (string | RegExp)[]): Promise<void> {
  for (const name of names) await button(page, name).click()
}

async function step(page: Page, count: number): Promise<void> {
  for (let done = 0; done < count; done += 1) await page.keyboard.press('ArrowRight')
}

test.runIf(hasChromium)(
  "a user can change the outcome of Raft's Figure 8 and replay the result from the URL",
  async () => {
    const page = await open('')
    await page.getByRole('link', { name: 'Figure 8', exact: true }).click()
    await page.getByLabel('Speed').selectOption('16')
    await press(page, 'Play')
    await page.getByRole('link', { name: 'Next:' }).waitFor()
    expect(await textOf(page, 'Story')).toContain('S5 commits')

    await page.getByRole('link', { name: '(c)' }).click()
    await page.getByRole('heading', { name: '(c)' }).waitFor()
    expect(await textOf(page, 'Rules')).toMatch(
      /earlier term\s+§5.4.2\s+protocol\/rules\/commit.ts/,
    )
    await press(page, /^S4,/, 'Crash')
    await step(page, 2)
    expect(await textOf(page, 'Rules')).toContain('S1 committed up to 3')

    await page.waitForURL(/advance\*2/)
    const shared = await open(new URL(page.url()).hash)
    expect(await textOf(shared, 'Logs')).toBe(await textOf(page, 'Logs'))
    await press(shared, 'Back')
    expect(await textOf(shared, 'Rules')).toContain('S3 appended index 3 of term 4')
  },
)

test.runIf(hasChromium)(
  'the controls trigger proposals, message loss, crashes, restarts, partitions and membership changes',
  async () => {
    const page = await open('#moves=advance*20&at=20')
    for (const [names, steps, fact] of [
      [
        [/^S2,/, 'Propose', /^Drop propose: S2/],
        0,
        'x=1 was lost on the way to S1: the message was dropped',
      ],
      [['Propose'], 3, 'S1 committed up to 3'],
      [['Crash', 'Restart'], 0, 'S2 restarted'],
      [[], 0, 'the commit index can fall back'],
      [['Partition', /^S3,/, 'Switch side'], 0, 'S2 S3 | S1 S4 S5'],
      [['Heal', 'Add learner'], 0, 'S1 uses the membership S1 S2 S3 S4 S5, learners: S6'],
      [['Remove'], 0, 'another membership change is in progress'],
    ] as const) {
      await press(page, ...names)
      await step(page, steps)
      expect(await textOf(page, 'Rules')).toContain(fact)
    }
    await step(page, 15)
    await press(page, /^S6,.*learner/, 'Promote')
    expect(await textOf(page, 'Rules')).toContain('S1 uses the membership S1 S2 S3 S4 S5 S6')
    await step(page, 5)
    await page.getByLabel('Speed').selectOption('16')
    await press(page, /^S3,/, 'Remove')
    await page.keyboard.press('Space')
    await button(page, /^S3,.*removed/).waitFor()
    await press(page, 'Pause')
    await page.getByRole('slider').fill('0')
    expect(await textOf(page, 'Logs')).toContain('no leader')
  },
)

test.runIf(hasChromium)(
  'shows an error for an invalid URL and clears it on the next step',
  async () => {
    const page = await open('#story=election')
    await page.goto(`${url}#moves=fly`)
    expect(await page.getByRole('alert').innerText()).toContain('"fly" is not a valid action')
    await press(page, 'Step')
    await page.waitForURL(/story=election&at=1/)
    expect(await page.getByRole('alert').count()).toBe(0)
  },
)

test.runIf(hasChromium).each([
  ['light', 1440],
  ['dark', 390],
] as const)('the %s theme is accessible and fits a %i px viewport', async (colorScheme, width) => {
  const page = await open('#story=figure-8&at=26', {
    colorScheme,
    viewport: { width, height: 900 },
  })
  await page.evaluate(axe.source)
  const { violations } = await page.evaluate<axe.AxeResults>('axe.run({ preload: false })')
  expect(violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`))).toEqual(
    [],
  )
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width)
})

test.runIf(hasChromium)(
  'the link to the last guided tour is visible on a phone screen',
  async () => {
    const page = await open('#story=joint-needs-both', { viewport: { width: 390, height: 800 } })
    const link = page.getByRole('link', { name: 'Joint consensus' })
    expect(await link.evaluate((a) => a.getBoundingClientRect().right)).toBeLessThan(390)
  },
)

test.runIf(hasChromium).each([390, 1024, 1280])(
  'no action moves the buttons in a %i px viewport',
  async (width) => {
    for (const address of ['', '#story=figure-8&at=26']) {
      const page = await open(address, { viewport: { width, height: 720 } })
      const locate = () =>
        page
          .locator('.cluster footer button')
          .evaluateAll((buttons: HTMLElement[]) => buttons.map((b) => [b.offsetLeft, b.offsetTop]))
      const before = await locate()
      for (const name of ['Partition', 'Crash']) {
        await press(page, name)
        expect(await locate()).toEqual(before)
      }
    }
  },
)

test.runIf(hasChromium)("the drawing is on a phone's first screen", async () => {
  const page = await open('#story=figure-8&at=26', { viewport: { width: 390, height: 664 } })
  const drawing = (await page.locator('.cluster svg').boundingBox())!
  const controls = (await page.getByRole('region', { name: 'Time' }).boundingBox())!
  expect(drawing.y + drawing.height).toBeLessThan(controls.y)
})

const PHONE = { viewport: { width: 390, height: 664 }, hasTouch: true, isMobile: true }

test.runIf(hasChromium)('a scroll that starts on a message does not drop it', async () => {
  const page = await open('#moves=advance*20&at=9', PHONE)
  const message = button(page, /^Drop/).first()
  const { x, y, width, height } = (await message.locator('rect').boundingBox())!
  const session = await page.context().newCDPSession(page)
  const touch = (type: 'touchStart' | 'touchMove', rise: number) =>
    session.send('Input.dispatchTouchEvent', {
      type,
      touchPoints: [{ x: x + width / 2, y: y + height / 2 - rise }],
    })
  await touch('touchStart', 0)
  for (const rise of [30, 60]) await touch('touchMove', rise)
  await page.waitForFunction('scrollY > 0')
  await session.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] })
  expect(await page.getByRole('slider').getAttribute('max')).toBe('20')
})

test.runIf(hasChromium)('a tap drops a message', async () => {
  const page = await open('#moves=advance*20&at=9', PHONE)
  await button(page, /^Drop/).first().locator('rect').tap({ force: true })
  await expect.poll(() => page.url()).toContain('drop')
})

test.runIf(hasChromium)('a phone shows why a proposal was rejected', async () => {
  const page = await open('', PHONE)
  await button(page, 'Propose').tap()
  await expectInView(page, 'has no leader')
})

async function expectInView(page: Page, text: string): Promise<void> {
  const { y, height } = (await page.getByRole('status').getByText(text).boundingBox())!
  expect(y).toBeGreaterThan(0)
  expect(y + height).toBeLessThan(page.viewportSize()!.height)
}

test.runIf(hasChromium)('a phone keeps the reason for a blocked election in view', async () => {
  const page = await open('#moves=advance*20,crash S1,crash S2,crash S3,advance*60&at=83', PHONE)
  await expectInView(page, 'S1, S2 and S3 are down')
  await page.getByRole('region', { name: 'Rules' }).scrollIntoViewIfNeeded()
  await expectInView(page, 'S1, S2 and S3 are down')
  await button(page, 'Restart').tap()
  expect(await page.getByRole('status').innerText()).toBe('')
})

test.runIf(hasChromium)('all text in the drawing is at least 11 px high on a phone', async () => {
  const page = await open('#moves=advance*7&at=7', { viewport: { width: 360, height: 640 } })
  const heights = await page
    .locator('.cluster :is(.node, .packet.sent) text')
    .evaluateAll((texts: SVGTextElement[]) =>
      texts.map((text) => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM()!.a),
    )
  expect(heights.length).toBeGreaterThan(15)
  expect(Math.min(...heights)).toBeGreaterThanOrEqual(11)
})
