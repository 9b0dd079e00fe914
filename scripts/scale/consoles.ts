// Measures the load that open consoles put on a large broker, and the delay after a click. A browser clicks each
// heading of the queue list, and its requests are then replayed and timed at the broker.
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
/** The first pair may include the garbage collection after the clicks. */
const PAIRS = 3
/** An idle console repeats its requests at this interval. */
const ROUND_MS = 5_000
const TIMES = 10
/** This is about as long as the slower responses take. */
const IDLE_MS = 100
/** A page has sent all its requests after this time. */
const PAGE_MS = 1_500
/** Other pages that request a lot of data. */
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
  /** The response time at the broker, without a browser. */
  readonly answerMs: number
  readonly packedBytes: number
  /** The median of the longest waits of another client during each response. */
  readonly heldMs: number
}

export interface ListReport extends CallReport {
  /** The text of the column's heading. */
  readonly column: string
  /** From the click until the new order has been drawn. */
  readonly clickMs: number
}

export interface ConsoleReport {
  readonly lists: readonly ListReport[]
  /** The requests of the other pages. */
  readonly calls: readonly CallReport[]
  /** The longest wait without any request, caused by the node's background work. */
  readonly idleHeldMs: number
  /** The node's share of one CPU without consoles and with all of them. */
  readonly shares: { readonly without: number; readonly watched: number }
}

interface Click {
  readonly column: string
  readonly clickMs: number
  readonly url: string
}

/** Rejects if Chromium is not installed. */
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
  /** The requests of an idle list. */
  readonly round: readonly Request[]
  readonly urls: readonly string[]
}

/** Clicks each heading, waits, and then visits the other pages. */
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

/** Extracts the sort order from the URL of a page or of an API call. */
function sortIn(url: string): string {
  const query = new URLSearchParams(url.slice(url.lastIndexOf('?') + 1))
  const isReversed = query.get('sort_reverse') === 'true'
  return `${isReversed ? '-' : ''}${query.get('sort') ?? ''}`
}

/** The requests that a console repeats on the default queue list. */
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

/** The consoles start at different times, as real users do. */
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
