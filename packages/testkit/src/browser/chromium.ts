/** Starts a real browser for the console's tests and screenshots. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { type BrowserContext, chromium, type Page } from 'playwright-core'

/** In order of preference. The headless shell has the same engine without the browser's UI, and takes less CPU time. */
const NAMES = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable']
/** These flags stop Chromium from contacting any external service. */
const ARGUMENTS = [
  ...['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking'],
  ...['--disable-component-update', '--disable-sync'],
]
const WAIT_MS = 20_000

/** `WARREN_CHROMIUM`, or a Chromium on the PATH. Undefined if there is none. */
export function chromiumPath(): string | undefined {
  const named = process.env['WARREN_CHROMIUM']
  if (named !== undefined && named !== '') return named
  const folders = (process.env['PATH'] ?? '').split(delimiter)
  return NAMES.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync)
}

export interface Look {
  readonly width?: number
  readonly height?: number
  readonly isDark?: boolean
}

export interface Visit {
  readonly page: Page
  /** Errors that the page logged, and requests to any host other than the node. */
  readonly complaints: string[]
  close(): Promise<void>
}

/** `base` is the address of the console. A request to any other address is recorded as a problem. */
export async function visit(base: string, { width = 1440, height = 900, isDark = false }: Look = {}): Promise<Visit> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-chromium-'))
  const context: BrowserContext = await chromium.launchPersistentContext(folder, {
    executablePath: chromiumPath() ?? '',
    headless: true,
    args: ARGUMENTS,
    acceptDownloads: true,
    chromiumSandbox: process.getuid?.() !== 0,
    viewport: { width, height },
    colorScheme: isDark ? 'dark' : 'light',
    reducedMotion: 'reduce',
  })
  const page = context.pages()[0] ?? (await context.newPage())
  page.setDefaultTimeout(WAIT_MS)
  const complaints: string[] = []
  page.on('pageerror', (error) => complaints.push(error.stack ?? error.message))
  page.on('console', (message) => {
    // The text for a failed request has only its status. The location is the request's URL.
    if (message.type() === 'error') complaints.push(`${message.text()} at ${message.location().url}`)
  })
  page.on('request', (request) => {
    const url = request.url()
    if (!url.startsWith(base) && !url.startsWith('blob:') && !url.startsWith('data:')) complaints.push(`asked ${url}`)
  })
  const close = async (): Promise<void> => {
    await context.close()
    rmSync(folder, { recursive: true, force: true })
  }
  return { page, complaints, close }
}

export async function signIn(
  page: Page,
  base: string,
  { user = 'guest', password = 'guest', hash = '#/' } = {},
): Promise<void> {
  await page.goto(base + hash)
  await page.getByLabel('Username').fill(user)
  await page.getByLabel('Password').fill(password)
  await page.getByRole('button', { name: 'Sign in', exact: true }).click()
  await page.getByRole('main').waitFor()
}

/** Waits until the console has removed its page and ended that page's polls. `page.goto` can return before that. */
export async function leavePage(page: Page, base: string): Promise<void> {
  await page.goto(`${base}#/nowhere`)
  await page.getByText('Page not found.').waitFor()
}
