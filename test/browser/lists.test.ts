// Long lists, and their behaviour while the user types, points and selects.
import { readFileSync } from 'node:fs'
import { chromiumPath } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour, LISTS } from './support/console-tour.ts'

const COUNT = 210
const NAMES = Array.from({ length: COUNT }, (_, number) => `q${String(number).padStart(3, '0')}`)

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3)
  beforeAll(async () => {
    const queues = NAMES.map((name) => ({ name, vhost: '/', durable: true, auto_delete: false, arguments: {} }))
    const policies = [...NAMES, '=1+1'].map((name) => ({
      name,
      vhost: '/',
      pattern: `^${name.replace('=1+1', 'none')}$`,
      priority: 0,
      'apply-to': 'queues',
      definition: { 'max-length': 1_000_000 },
    }))
    await tour.console.api('POST', 'definitions', { queues, policies })
    await choose('Refresh', '2')
  })
  async function choose(setting: string, value: string): Promise<void> {
    await tour.page.locator('.bar summary').click()
    await tour.page.getByLabel(setting).selectOption(value)
    await tour.page.locator('.bar summary').click()
  }
  const names = (): Promise<readonly string[]> => tour.page.locator('tbody th a').allTextContents()
  const firstIs = (name: string): Promise<void> =>
    until(`${name} is the first`, async () => (await names())[0] === name)
  const readyOf = (name: string, count: string) =>
    tour.page.getByRole('row', { name: new RegExp(`${name} .* ${count} 0 `) })

  test('a filter takes what is typed key by key', async () => {
    const { page } = tour
    await tour.open(['queues'])
    await firstIs('q000')
    await page.getByLabel('Filter by name').pressSequentially('q123', { delay: 30 })
    await firstIs('q123')
    expect(await page.getByLabel('Filter by name').inputValue()).toBe('q123')
  })

  test('sorting applies while the pointer is over the table, and paging and history keep the view', async () => {
    const { page } = tour
    await tour.open(['queues'], 'sort=name')
    await firstIs('q000')
    await page.getByRole('button', { name: 'Name' }).click()
    await firstIs('q209')
    await page.getByRole('button', { name: 'Next' }).click()
    await firstIs('q109')
    await page.reload()
    await firstIs('q109')
    await page.goBack()
    await firstIs('q209')
    expect(await names()).toHaveLength(100)
  })

  test.each(['pointer', 'focus', 'selection'] as const)('no row moves while the %s is in the list', async (what) => {
    const { page } = tour
    for (const name of ['q010', 'q011']) await tour.console.api('DELETE', `queues/%2F/${name}/contents`)
    await tour.publish('q010', ['1'])
    await tour.open(['queues'], 'name=q01&sort=-messages_ready')
    await page.mouse.move(0, 0)
    await page.reload()
    await firstIs('q010')
    const link = page.getByRole('link', { name: 'q010' })
    if (what === 'pointer') await link.hover()
    else if (what === 'focus') await link.focus()
    else await link.selectText()
    await tour.publish('q011', ['1', '2'])
    await readyOf('q011', '2').waitFor()
    expect((await names())[0]).toBe('q010')
    if (what === 'selection') expect(await page.evaluate('String(getSelection())')).toBe('q010')
    await page.getByRole('button', { name: 'refresh the list' }).dispatchEvent('click')
    await firstIs('q011')
  })

  test('the layout does not shift when numbers change or a row is selected', async () => {
    const { page } = tour
    const places = () =>
      page.evaluate(`[...document.querySelectorAll('thead th, tbody th')].map((cell) => {
      const { x, y } = cell.getBoundingClientRect()
      return [Math.round(x), Math.round(y)]
    })`)
    await tour.open(['queues'], 'name=q02')
    await page.reload()
    await firstIs('q020')
    // The leader's name is shortened once the list of nodes has loaded.
    await page.locator('tbody').getByText('rabbit1', { exact: true }).first().waitFor()
    const before = await places()
    await tour.publish('q020', Array.from({ length: 1_200 }, String))
    await readyOf('q020', '1,200').waitFor()
    await page.getByRole('img', { name: 'growing' }).waitFor()
    await page.locator('tbody').getByRole('checkbox').first().check()
    await page.getByText('1 queue selected').waitFor()
    expect(await places()).toEqual(before)
  })

  test.each([
    ['queues', COUNT],
    ['policies', COUNT + 1],
  ] as const)('the CSV export of %s has all pages and no formulas', async (list, count) => {
    const { page } = tour
    await tour.open([list])
    await page.getByText(`1 to 100 of ${count}`).waitFor()
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'CSV' }).click(),
    ])
    expect(download.suggestedFilename()).toBe(`${list}.csv`)
    const [, ...lines] = readFileSync(await download.path(), 'utf8')
      .trim()
      .split('\r\n')
    expect(lines).toHaveLength(count)
    expect(lines.filter((line) => line.startsWith('='))).toEqual([])
  })

  test('a policy shows how many objects use it, and a column choice persists', async () => {
    const { page } = tour
    await tour.open(['policies'], 'name=q007')
    await page.getByRole('row', { name: /^q007 .* 1 queue / }).waitFor()
    await tour.open(['queues'], 'name=q007')
    await page.getByText('Columns').first().click()
    await page.getByRole('checkbox', { name: 'Groups' }).check()
    await page.keyboard.press('Escape')
    await page.getByRole('checkbox', { name: 'Groups' }).waitFor({ state: 'hidden' })
    await page.reload()
    await page.getByRole('columnheader', { name: 'Groups' }).waitFor()
  })

  test('a table without pages has 200 rows at most, and says so', async () => {
    const { page } = tour
    const bindings = NAMES.map((destination) => ({
      source: 'amq.fanout',
      vhost: '/',
      destination,
      destination_type: 'queue',
      routing_key: '',
      arguments: {},
    }))
    await tour.console.api('POST', 'definitions', { bindings })
    await tour.open(['exchanges', '/', 'amq.fanout'])
    await page.getByText(`Showing the first 200 of ${COUNT}.`).waitFor()
    expect(await page.locator('tbody tr').count()).toBe(200)
  })

  test.each([...LISTS, 'jobs', 'feature-flags'])('the list of %s asks for its columns only', async (list) => {
    await tour.leave()
    const asked = tour.page.waitForRequest((request) => new URL(request.url()).pathname === `/api/${list}`)
    await tour.open([list])
    expect(new URL((await asked).url()).searchParams.get('columns')).toMatch(/\w/)
  })

  test('the tables in the pages of a connection, a queue and a node ask for their columns only', async () => {
    const { page, console } = tour
    const client = await connect(console.cluster.node(1).uri)
    onTestFinished(async () => {
      await tour.leave()
      await client.close()
    })
    const { name } = ((await console.api('GET', 'connections')) as readonly { readonly name: string }[])[0] ?? {
      name: '',
    }
    const places = [
      [['connections', name], '', /\/channels\?/],
      [['queues', '/', 'q000'], 'tab=clients', /\/api\/consumers\//],
      [['nodes', console.cluster.node(1).name], '', /\/api\/overview\?/],
    ] as const
    for (const [parts, query, path] of places) {
      const [asked] = await Promise.all([page.waitForRequest(path), tour.open(parts, query)])
      expect(new URL(asked.url()).searchParams.get('columns')).toMatch(/\w/)
    }
  })

  test('the first page takes ten requests and 200 kB at most', async () => {
    const { page } = tour
    await page.goto('about:blank')
    await (await page.context().newCDPSession(page)).send('Network.clearBrowserCache')
    await tour.open(['queues'])
    await firstIs('q000')
    // Repeated requests are refreshes, and count once.
    const loaded = (await page.evaluate(`[...new Map(['navigation', 'resource']
      .flatMap((type) => performance.getEntriesByType(type)).map((one) => [one.name, one.encodedBodySize])).values()]`)) as number[]
    expect(loaded.length).toBeLessThanOrEqual(10)
    const bytes = loaded.reduce((sum, size) => sum + size, 0)
    expect(bytes).toBeGreaterThan(20_000)
    expect(bytes).toBeLessThan(200_000)
  })

  test('a list sends no new request while one is in flight', async () => {
    const { page } = tour
    await page.clock.install()
    await page.goto('about:blank')
    await tour.open(['queues'], 'name=q04')
    await firstIs('q040')
    await page.evaluate(`{
      const own = fetch
      window.held = []
      window.fetch = (path, options) => !path.startsWith('api/queues?') ? own(path, options)
        : new Promise((release) => held.push(release)).then(() => own(path, { ...options, signal: undefined }))
    }`)
    const holds = (count: number) =>
      until(`${count} are held`, async () => (await page.evaluate('held.length')) === count)
    await holds(1)
    // Each of these would trigger a request if none were in flight.
    await page.clock.runFor(30_000)
    await page.evaluate(`document.dispatchEvent(new Event('visibilitychange'))`)
    await choose('Refresh', '5')
    await choose('Refresh', '2')
    expect(await page.evaluate('held.length')).toBe(1)
    await page.evaluate('held[0]()')
    await holds(2)
    await page.goto('about:blank')
  })

  test('a hidden tab does not poll, and refreshes when it becomes visible', async () => {
    const { page } = tour
    const hide = (isHidden: boolean) =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true })
        document.dispatchEvent(new Event('visibilitychange'))`)
    await page.clock.install()
    await page.goto('about:blank')
    // The check for a decoding proxy is the last request of a page load.
    await Promise.all([page.waitForRequest(/page_size=1&columns=name$/), tour.open(['queues'], 'name=q03')])
    await firstIs('q030')
    await hide(true)
    await page.evaluate(
      '{ window.asked = 0; const own = fetch; window.fetch = (...all) => (window.asked++, own(...all)) }',
    )
    await page.clock.runFor(600_000)
    expect(await page.evaluate('window.asked')).toBe(0)
    await tour.publish('q030', ['1', '2', '3'])
    await hide(false)
    await readyOf('q030', '3').waitFor()
  })
})
