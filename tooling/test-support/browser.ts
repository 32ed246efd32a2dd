/** Locates Chromium using the CHROMIUM environment variable or the PATH. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { type Browser, chromium } from 'playwright-core'

const executablePath =
  process.env['CHROMIUM'] ??
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .flatMap((folder) =>
      ['chromium', 'chromium-browser', 'google-chrome'].map((name) => join(folder, name)),
    )
    .find((path) => existsSync(path))

/** Whether Chromium is installed. Browser tests use this flag with `test.runIf`. */
export const hasChromium: boolean = executablePath !== undefined

export function launchChromium(): Promise<Browser> {
  if (executablePath === undefined) throw new Error('install chromium, or set CHROMIUM to its path')
  return chromium.launch({
    executablePath,
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  })
}
