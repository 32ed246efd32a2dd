/** Shared helpers for browser tests. */
import { hasChromium, launchChromium } from '@coracle/tooling-test-support/browser'
import axe from 'axe-core'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import { beforeAll, expect, onTestFinished, test as anyTest } from 'vitest'

// oxlint-disable-next-line vitest/no-disabled-tests -- the tests follow, and CI fails if they are left out
export const test: ReturnType<typeof anyTest.runIf> = anyTest.runIf(hasChromium)

type Open = (url: string, options?: BrowserContextOptions) => Promise<Page>

/** Launches one browser per test file. */
export function useBrowser(): Record<'open' | 'openToEdit', Open> {
  let browser: Browser
  beforeAll(async () => {
    browser = await launchChromium()
    return () => browser.close()
  })

  /**
   * Opens a page. The test fails on an uncaught error, a CSP violation or a request to another
   * host.
   */
  async function open(url: string, options: BrowserContextOptions = {}): Promise<Page> {
    const page = await browser.newPage({ reducedMotion: 'reduce', ...options })
    const faults: string[] = []
    page.on('pageerror', ({ message }) => faults.push(message))
    page.on(
      'console',
      (message) => /Content Security|Trusted/.test(message.text()) && faults.push(message.text()),
    )
    page.on(
      'request',
      (request) => request.url().startsWith(new URL(url).origin) || faults.push(request.url()),
    )
    onTestFinished(async () => {
      await page.close()
      expect(faults).toEqual([])
    })
    await page.goto(url)
    return page
  }

  async function openToEdit(url: string): Promise<Page> {
    const page = await open(url)
    await page.getByRole('switch').check()
    return page
  }

  return { open, openToEdit }
}

export const sees = (page: Page, text: string | RegExp): Promise<void> =>
  page.getByText(text).first().waitFor()
export const press = (page: Page, name: string): Promise<void> =>
  page.getByRole('button', { name, exact: true }).last().click()
export const follow = (page: Page, name: string): Promise<void> =>
  page.getByRole('link', { name, exact: true }).first().click()

export async function confirm(page: Page, name: string): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}

export async function signIn(page: Page, user: string): Promise<void> {
  await page.getByLabel('User').fill(user)
  await page.getByLabel('Password').fill(user)
  await press(page, 'Sign in')
  await page.getByLabel('Password').waitFor({ state: 'detached' })
}

export async function overwrite(page: Page): Promise<void> {
  await page.getByLabel('Replace the other client’s change').check()
  await confirm(page, 'Overwrite')
}

/** Checks that the page is accessible and fits the viewport. */
export async function expectAccessible(page: Page): Promise<void> {
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe.source)
  const { violations } = await page.evaluate<axe.AxeResults>(
    "axe.run({ resultTypes: ['violations'] })",
  )
  expect
    .soft(violations.map(({ id, nodes }) => `${page.url()} ${id}: ${nodes[0]?.html}`))
    .toEqual([])
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(
    page.viewportSize()?.width,
  )
}
