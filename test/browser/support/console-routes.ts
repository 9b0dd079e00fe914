/** Reads the console's routes from its source, so that a test of every page cannot miss a new one. */
import { fileURLToPath } from 'node:url'
import type { Page } from 'playwright-core'
import { rolldown } from 'rolldown'

const CONSOLE = fileURLToPath(new URL('../../../packages/console/', import.meta.url))

/** The first segment of a URL, and the number of further segments. */
export type Route = readonly [first: string, length: number]

/** The console's modules need a browser, so `page` evaluates them. */
export async function consoleRoutes(page: Page): Promise<readonly Route[]> {
  const input = `${CONSOLE}src/browser/routes.tsx`
  const transform = { define: { 'import.meta.url': 'location.href' } }
  const bundle = await rolldown({ input, platform: 'browser', tsconfig: `${CONSOLE}tsconfig.json`, transform })
  const { output } = await bundle.generate({ format: 'iife', name: 'routes' })
  await bundle.close()
  return page.evaluate(`(() => {
    ${output[0].code}
    return Object.entries(routes.PAGES).flatMap(([first, pages]) => Object.keys(pages).map((length) => [first, Number(length)]))
  })()`)
}
