// What open consoles take of a large broker, and how long people wait for a list after a click: a browser clicks on each heading of the list of
// queues, and what it asked the broker is then asked again and measured there.
import { setTimeout as sleep } from 'node:timers/promises'
import { chromiumPath, signIn, visit } from '@warren/testkit/browser'
import { processorMs } from '@warren/testkit/nodes'
import { median } from '@warren/testkit/operator'
import type { Page, Request } from 'playwright-core'
import { buildConsole } from '../../packages/console/build-console.js'
import { type Bystander, openBystander } from './bystander.ts'
import { ask, LOGIN, startWatched, type WatchedNode, type WatchedSizes } from './watched.ts'

const CONSOLES = 20
const WATCHED_MS = 15_000
/** The first may have the collection of what the clicks have left. */
const PAIRS = 3
/** A console's requests while nobody clicks come again after this time. */
const ROUND_MS = 5_000
const TIMES = 10
/** As long as the slower answers take. */
const IDLE_MS = 100
/** Until a page has asked for all that it needs. */
const PAGE_MS = 1_500
/** Others that look at much. */
const PAGES = [
  '#/',
  '#/connections',
  '#/applications',
  '#/channels',
  '#/consumers',
  '#/exchanges',
  '#/cluster',
  '#/vhosts',
]

/** Runs in the page. */
const DRAWN = 'new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(drawn))))'

export interface CallReport {
  readonly path: string
  /** At the broker, without a browser. */
  readonly answerMs: number
  readonly packedBytes: number
  /** The longest that another client waited during one answer; the median of these. */
  readonly heldMs: number
}

export interface ListReport extends CallReport {
  /** As the heading says. */
  readonly column: string
  /** From the click until the new order has been drawn. */
  readonly clickMs: number
}

export interface ConsoleReport {
  readonly lists: readonly ListReport[]
  /** What other pages ask for. */
  readonly calls: readonly CallReport[]
  /** While nobody asks anything: what else the node does with so many queues and clients. */
  readonly idleHeldMs: number
  /** Of one processor, that the node takes without consoles and with all of them. */
  readonly shares: { readonly without: number; readonly watched: number }
}

interface Click {
  readonly column: string
  readonly clickMs: number
  readonly url: string
}

/** Rejects where there is no Chromium. */
export async function consoles(sizes: WatchedSizes): Promise<ConsoleReport> {
  if (chromiumPath() === undefined) throw new Error('a Chromium is needed: on the PATH, or named by WARREN_CHROMIUM')
  await buildConsole()
  const node = await startWatched({ ...sizes, isVaried: true })
  try {
    const bystander = await openBystander(node.uri)
    const base = `http://127.0.0.1:${node.httpPort}/`
    const { clicks, round, urls } = await browse(base)
    const lists: ListReport[] = []
    for (const { url, ...click } of clicks) lists.push({ ...click, ...(await measured(bystander, url)) })
    const idleHeldMs = await heldBy(bystander, () => sleep(IDLE_MS))
    const calls: CallReport[] = []
    for (const url of urls) calls.push(await measured(bystander, url))
    await bystander.close()
    return { lists, calls, idleHeldMs, shares: await watchedShares(node, round) }
  } finally {
    await node.close()
  }
}

interface Browsed {
  readonly clicks: readonly Click[]
  /** Asked for by a list that is only looked at. */
  readonly round: readonly Request[]
  readonly urls: readonly string[]
}

/** Clicks on each heading, looks, and then goes to other pages. */
async function browse(base: string): Promise<Browsed> {
  const { page, close } = await visit(base)
  try {
    await signIn(page, base, { hash: '#/queues' })
    await page.evaluate(() => localStorage.setItem('warren.columns.queue', '+policy,+messages,+message_bytes,+memory'))
    await page.reload()
    const headings = page.getByRole('columnheader').getByRole('button')
    await headings.first().waitFor()
    const clicks: Click[] = []
    for (let i = 0; i < (await headings.count()); i += 1) {
      const column = (await headings.nth(i).textContent()) ?? ''
      const times: number[] = []
      let url = ''
      for (let again = 0; again < 3; again += 1) {
        const clicked = await click(page, i)
        times.push(clicked.clickMs)
        url = clicked.url
      }
      clicks.push({ column, url, clickMs: median(times) })
    }
    const round = await roundOf(page, base)
    const known = new Set(round.map((request) => request.url()))
    const urls = new Set<string>()
    page.on('request', (request) => {
      const url = request.url()
      if (url.includes('/api/') && !known.has(url)) urls.add(url)
    })
    for (const hash of PAGES) {
      await page.goto(base + hash)
      await page.getByRole('heading', { level: 1 }).first().waitFor()
      await sleep(PAGE_MS)
    }
    return { clicks, round, urls: [...urls] }
  } finally {
    await close()
  }
}

async function click(page: Page, heading: number): Promise<{ readonly url: string; readonly clickMs: number }> {
  const before = sortIn(page.url())
  const answered = page.waitForResponse((response) => {
    const url = response.url()
    return url.includes('api/queues?') && sortIn(url) !== before
  })
  const startMs = performance.now()
  await page.getByRole('columnheader').getByRole('button').nth(heading).click()
  const response = await answered
  await response.finished()
  await page.evaluate(DRAWN)
  return { url: response.url(), clickMs: performance.now() - startMs }
}

/** In one word for the address of a page and for that of a call. */
function sortIn(url: string): string {
  const query = new URLSearchParams(url.slice(url.lastIndexOf('?') + 1))
  const isReversed = query.get('sort_reverse') === 'true'
  return `${isReversed ? '-' : ''}${query.get('sort') ?? ''}`
}

/** What a console asks for again and again on the list of queues as it opens. */
async function roundOf(page: Page, base: string): Promise<readonly Request[]> {
  await page.goto(`${base}#/queues`)
  await sleep(ROUND_MS)
  const asked = new Map<string, Request>()
  const note = (request: Request): void => void asked.set(request.url(), request)
  page.on('request', note)
  await sleep(ROUND_MS * 1.2)
  page.off('request', note)
  return [...asked.values()]
}

async function measured(bystander: Bystander, url: string): Promise<CallReport> {
  const path = decodeURIComponent(new URL(url).pathname)
  const took: number[] = []
  let packedBytes = 0
  for (let i = 0; i < TIMES; i += 1) {
    const startMs = performance.now()
    packedBytes = await ask(url)
    took.push(performance.now() - startMs)
  }
  return { path, answerMs: median(took), packedBytes, heldMs: await heldBy(bystander, () => ask(url)) }
}

async function heldBy(bystander: Bystander, action: () => Promise<unknown>): Promise<number> {
  const waitsMs: number[] = []
  for (let i = 0; i < TIMES; i += 1) waitsMs.push(await bystander.longestWaitMs(action))
  return Math.round(median(waitsMs) * 10) / 10
}

async function watchedShares({ processId }: WatchedNode, round: readonly Request[]): Promise<ConsoleReport['shares']> {
  const used = async (action: () => Promise<unknown>): Promise<number> => {
    const beforeMs = processorMs([processId])
    const startMs = performance.now()
    await action()
    return (processorMs([processId]) - beforeMs) / (performance.now() - startMs)
  }
  const [without, watched] = [[] as number[], [] as number[]]
  for (let pair = 0; pair < PAIRS; pair += 1) {
    without.push(await used(() => sleep(WATCHED_MS)))
    watched.push(await used(() => Promise.all(Array.from({ length: CONSOLES }, (_, index) => look(round, index)))))
  }
  return { without: median(without), watched: median(watched) }
}

/** They begin at different times, as people do. */
async function look(round: readonly Request[], index: number): Promise<void> {
  await sleep((index * ROUND_MS) / CONSOLES)
  for (let spentMs = 0; spentMs < WATCHED_MS; spentMs += ROUND_MS) {
    for (const request of round) {
      const { 'cache-control': age = '', 'x-warren-console': own = '1' } = request.headers()
      const headers = { ...LOGIN, 'x-warren-console': own, ...(age === '' ? {} : { 'cache-control': age }) }
      await (await fetch(request.url(), { headers })).arrayBuffer()
    }
    await sleep(ROUND_MS)
  }
}
