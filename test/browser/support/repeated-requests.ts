/** Delays a page's polls, so that a test can inspect the first response however slow the machine is. */
import type { Page } from 'playwright-core'
import { onTestFinished } from 'vitest'

/** Holds each API request that repeats an earlier URL, until the returned function is called or the test ends. */
export async function holdRepeatedRequests(page: Page): Promise<() => void> {
  const requested = new Set<string>()
  const released = Promise.withResolvers<void>()
  await page.route('**/api/**', async (route) => {
    const url = route.request().url()
    if (requested.has(url)) await released.promise
    requested.add(url)
    await route.continue()
  })
  onTestFinished(async () => {
    released.resolve()
    await page.unrouteAll({ behavior: 'ignoreErrors' })
  })
  return released.resolve
}
