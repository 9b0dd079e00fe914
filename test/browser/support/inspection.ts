/** Checks a page's layout and accessibility, and optionally takes screenshots. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { until } from '@warren/testkit/nodes'
import type { Page } from 'playwright-core'

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
/** The folder for screenshots. */
const PICTURES = process.env['WARREN_PICTURES']
const SERIOUS = ['serious', 'critical']
const HEIGHT = 900
const LARGE = { width: 1440, colorScheme: 'light' } as const
/** The narrowest supported screen. */
const SMALL = { width: 360, colorScheme: 'dark' } as const
/** The horizontal overflow of the page, panels and dialogs. */
const TOO_WIDE = `Math.max(document.documentElement.scrollWidth - innerWidth,
  ...[...document.querySelectorAll('.panel, dialog[open]')].map((one) => one.scrollWidth - one.clientWidth))`
/** Words of ordinary length that a line break splits. Payloads, commands and generated names may break anywhere. */
const BROKEN_WORDS = `(() => {
  const broken = new Set(), range = new Range(), texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
  while (texts.nextNode()) {
    const text = texts.currentNode
    if (text.parentElement.closest('pre, textarea, .unseen') !== null) continue
    const prose = text.data.replace(/amq[.](?:ctag|gen)-[A-Za-z0-9_-]+/g, (name) => ' '.repeat(name.length))
    for (const { 0: word, index } of prose.matchAll(/\\b[A-Za-z]{2,14}\\b/g)) {
      range.setStart(text, index)
      range.setEnd(text, index + word.length)
      if (new Set([...range.getClientRects()].map(({ top }) => Math.round(top))).size > 1) broken.add(word)
    }
  }
  return [...broken].join(', ')
})()`

type Appearance = { readonly width: number; readonly colorScheme: 'light' | 'dark' }
type Finding = { readonly id: string; readonly impact: string; readonly nodes: readonly { readonly html: string }[] }

/** Checks a small dark screen and then a large light one, which stays selected. */
export async function faultsOf(page: Page, name: string): Promise<readonly string[]> {
  const loading = page.locator('.loading').or(page.locator('.bar .cluster', { hasNotText: /\S/ }))
  await until('the page and the cluster name have loaded', async () => (await loading.count()) === 0)
  if (PICTURES !== undefined) await takePictures(page, PICTURES, name)
  // Evaluated by the browser's tools, not by the page, whose policy would refuse it.
  if ((await page.evaluate('typeof axe')) === 'undefined') await page.evaluate(AXE)
  const faults: string[] = []
  for (const look of [SMALL, LARGE]) {
    await show(page, look)
    const tooWide = Number(await page.evaluate(TOO_WIDE))
    const found = [...(tooWide > 0 ? [`${tooWide} pixels too wide`] : []), ...(await findings(page))]
    const broken = String(await page.evaluate(BROKEN_WORDS))
    if (broken !== '') found.push(`words are broken: ${broken}`)
    faults.push(...found.map((fault) => `${name} at ${look.width}: ${fault}`))
  }
  return faults
}

async function show(page: Page, { width, colorScheme }: Appearance): Promise<void> {
  await page.setViewportSize({ width, height: HEIGHT })
  await page.emulateMedia({ colorScheme })
  await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))')
}

async function takePictures(page: Page, folder: string, name: string): Promise<void> {
  for (const width of [1440, 390]) {
    for (const colorScheme of ['light', 'dark'] as const) {
      await show(page, { width, colorScheme })
      const file = `${width}-${colorScheme}-${name.replaceAll(/[^\w=.-]+/g, '_')}.png`
      const fullPage = (await page.locator('.panel, dialog[open]').count()) === 0
      await page.screenshot({ path: join(folder, file), fullPage })
    }
  }
}

/** axe reads the two parts of a shortened link as two words, although together they are exactly its label. */
function isSplitName(rule: string, html: string): boolean {
  return rule === 'label-content-name-mismatch' && html.startsWith('<a class="shortened"')
}

async function findings(page: Page): Promise<readonly string[]> {
  const { violations } = (await page.evaluate("axe.run({ resultTypes: ['violations'] })")) as {
    readonly violations: readonly Finding[]
  }
  const serious = violations
    .map((finding) => ({ ...finding, nodes: finding.nodes.filter(({ html }) => !isSplitName(finding.id, html)) }))
    .filter(({ impact, nodes }) => SERIOUS.includes(impact) && nodes.length > 0)
  return serious.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.slice(0, 200)).join(' | ')}`)
}
