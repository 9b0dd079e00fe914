// The console on a laptop's screen, with queues of the same name in several vhosts.
import { readFileSync } from 'node:fs'
import { chromiumPath } from '@warren/testkit/browser'
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

const SCREEN = { width: 1366, height: 768 }
const VHOSTS = ['production', 'staging', 'billing-europe-west']
const SESSION = 'mqtt-subscription-thermostat-building-a-floor-3-0042qos1'
const ARGUMENTS = { 'x-message-ttl': 3_600_000, 'x-max-length': 2, 'x-overflow': 'reject-publish', 'x-expires': 9e6 }

describe.runIf(chromiumPath() !== undefined)('at 1366 pixels', () => {
  const tour = new ConsoleTour(1)
  const publish = (vhost: string, count: number) => {
    const messages = Array(count).fill({ routing_key: 'orders', payload: 'order', properties: {} })
    return tour.console.api('POST', `exchanges/${vhost}/amq.default/messages`, { messages })
  }

  beforeAll(async () => {
    const { api } = tour.console
    for (const vhost of VHOSTS) {
      await api('PUT', `vhosts/${vhost}`, {})
      await api('PUT', `permissions/${vhost}/guest`, { configure: '.*', write: '.*', read: '.*' })
      await api('PUT', `queues/${vhost}/orders`, { durable: true, arguments: ARGUMENTS })
      await publish(vhost, 2)
    }
    await tour.declare(SESSION, {
      'x-queue-type': 'quorum',
      'x-quorum-initial-group-size': 3,
      'x-expires': 9e6,
      'x-dead-letter-exchange': 'expired',
    })
    await tour.page.reload()
  })
  beforeEach(() => tour.page.setViewportSize(SCREEN))

  test('each queue takes one line, no column is cut off, and a long name keeps its end', async () => {
    const { page } = tour
    await tour.open(['queues'])
    const link = page.getByRole('link', { name: SESSION, exact: true })
    await link.waitFor()
    await page.getByRole('columnheader', { name: 'Vhost' }).waitFor()

    const heights = await page.locator('tbody tr').evaluateAll((rows) => rows.map((row) => row.offsetHeight))
    expect(heights).toHaveLength(4)
    expect(Math.max(...heights)).toBeLessThan(40)
    expect(await page.locator('.scroll').evaluate((list) => list.scrollWidth - list.clientWidth)).toBe(0)
    const hidden = await link.getByText('0042qos1').evaluate((end) => {
      return end.getBoundingClientRect().right - end.closest('th').getBoundingClientRect().right
    })
    expect(hidden).toBeLessThanOrEqual(0)
    await tour.inspect('queues of several vhosts')
  })

  test('a dead letter exchange is labelled, whether an argument or a policy sets it', async () => {
    const { page } = tour
    const { api } = tour.console
    await api('PUT', 'policies/staging/dlx', { pattern: '^orders$', definition: { 'dead-letter-exchange': 'parked' } })
    onTestFinished(async () => void (await api('DELETE', 'policies/staging/dlx')))
    await tour.open(['queues'])
    const labelOf = (name: string) => page.getByRole('row', { name }).getByText('DLX', { exact: true })
    await labelOf('staging').waitFor()
    expect(await labelOf('staging').getAttribute('title')).toBe('Dead letter exchange: parked, set by a policy')
    await labelOf(SESSION).waitFor()
    expect(await labelOf('production').count()).toBe(0)
  })

  test('the menu leads to the consumers of the selected vhost', async () => {
    const { page } = tour
    await tour.open(['queues'], 'vhost=staging')
    await page.getByRole('heading', { level: 1, name: 'Queues 1 queue' }).waitFor()
    const entry = page.getByRole('navigation').getByRole('link', { name: 'Consumers' })
    await entry.click()
    await page.getByText('No consumers.', { exact: true }).waitFor()
    expect(new URL(page.url()).hash).toBe('#/consumers?vhost=staging')
    expect(await entry.getAttribute('aria-current')).toBe('page')
  })

  test('the list of idle queues has their times, which also fit and are exported', async () => {
    const { page } = tour
    await tour.open(['queues'])
    await page.getByLabel('Idle time').selectOption('idle 1 hour')
    await page.getByText('No queue is known to have been idle for that long.').waitFor()

    await tour.open(['queues'], 'idle=0')
    const unused = page.getByRole('row').filter({ has: page.getByRole('link', { name: SESSION, exact: true }) })
    await unused.getByText(/^at least \d/).waitFor()
    expect(await unused.getByText('none known').count()).toBe(2)
    expect(await page.locator('.scroll').evaluate((list) => list.scrollWidth - list.clientWidth)).toBe(0)
    await tour.inspect('idle queues')

    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'CSV' }).click(),
    ])
    const { last_publish_at: atMs } = await tour.console.api('GET', 'queues/production/orders')
    const publishedAt = new Date(atMs).toISOString()
    expect(readFileSync(await download.path(), 'utf8')).toContain(publishedAt)

    await tour.open(['queues', 'production', 'orders'])
    await page.locator(`dd time[datetime="${publishedAt}"]`).waitFor()
    await page.getByText('none since').waitFor()
  })

  test('the overview has one notice for the findings of a type, and its figures take one row', async () => {
    const { page } = tour
    await tour.open([])
    const findings = page.getByRole('region', { name: 'Findings' })
    const summary = findings.getByText('3 queues: no consumers')
    await summary.waitFor()
    expect(await findings.locator('.notice').count()).toBe(1)
    const tops = await page.locator('.stats > div').evaluateAll((figures) => figures.map((one) => one.offsetTop))
    expect(tops).toEqual(Array(8).fill(tops[0]))

    await summary.click()
    const staging = findings.getByRole('listitem').filter({ hasText: 'orders in staging' })
    await tour.inspect('overview with grouped findings')
    await staging.getByRole('button', { name: 'Mute' }).click()
    await findings.getByText('2 queues: no consumers').waitFor()
  })

  test('the page, the tab and the forms of a queue name its vhost', async () => {
    const { page, form } = tour
    await tour.open(['queues', 'production', 'orders'], 'form=publish')
    await form.getByText('in vhost production').waitFor()
    expect(await page.locator('.page-head .above').first().textContent()).toBe('Queues in vhost production')
    await expect.poll(() => page.title()).toMatch(/^orders in production · /)
    await tour.inspect('a queue in a vhost')
  })

  test('the purge dialog closes when another queue is opened', async () => {
    const { page } = tour
    await tour.open(['queues', 'production', 'orders'])
    await page.getByRole('button', { name: 'Purge' }).click()
    await page.getByRole('dialog').waitFor()
    await tour.open(['queues', 'staging', 'orders'])
    await page.getByRole('dialog').waitFor({ state: 'detached' })
  })

  test('messages are numbered from 1, and a search can start at a number', async () => {
    const { page, form } = tour
    await tour.open(['queues', 'production', 'orders'], 'tab=messages')
    await expect.poll(() => page.getByRole('rowheader').allInnerTexts(), { timeout: 20_000 }).toEqual(['1', '2'])
    await page.getByLabel('From').fill('2')
    await page.getByRole('button', { name: 'Search', exact: true }).last().click()
    await page.getByRole('link', { name: '1', exact: true }).waitFor({ state: 'detached' })
    await page.getByRole('link', { name: '2', exact: true }).click()
    await form.getByRole('heading', { name: 'Message 2', exact: true }).waitFor()
    await form.getByText('4294967298').waitFor()
  })

  test('publishes to a full queue count as nacked and not as confirmed, and the charts show them', async () => {
    const { page, console } = tour
    await publish('production', 3)
    const statsOf = async (path: string) => (await console.api('GET', path)).message_stats
    expect(await statsOf('overview')).toMatchObject({ confirm: 6, nack: 3 })
    expect(await statsOf('vhosts/production')).toMatchObject({ confirm: 2, nack: 3 })
    expect(await statsOf('vhosts/production/overview')).toMatchObject({ nack: 3 })
    expect(await statsOf('vhosts/staging/overview')).toMatchObject({ nack: 0 })
    expect(await statsOf('exchanges/production/amq.default')).toMatchObject({ nack: 3 })
    expect(await statsOf('queues/production/orders')).toMatchObject({ refuse: 3 })

    for (const path of [[], ['exchanges', 'production', 'amq.default'], ['queues', 'production', 'orders']]) {
      await page.goto('about:blank')
      await tour.open(path)
      await page.locator('.legend li', { hasText: 'nacked' }).waitFor()
    }
  })

  test('the list of dead-lettered messages fits into 1,280 pixels, and a phone shows all permissions', async () => {
    const { page } = tour
    const { api } = tour.console
    const parked = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'payments.authorisation.parked' }
    await tour.declare('payments.authorisation.requested', { ...parked, 'x-message-ttl': 0 })
    await tour.declare('payments.authorisation.parked')
    onTestFinished(async () => {
      for (const name of ['requested', 'parked']) await api('DELETE', `queues/%2F/payments.authorisation.${name}`)
    })
    const properties = { content_type: 'application/json', message_id: '7f9c24e8-3b12-4fef-91e0-56a2d8c1f0aa' }
    const payload = JSON.stringify({ customer: 'customer-0042', reference: 'x'.repeat(80) })
    const messages = [{ routing_key: 'payments.authorisation.requested', payload, properties }]
    await api('POST', 'exchanges/%2F/amq.default/messages', { messages })
    await tour.holds('payments.authorisation.parked', [payload])

    await page.setViewportSize({ width: 1280, height: 720 })
    await tour.open(['queues', '/', 'payments.authorisation.parked'], 'tab=messages')
    const body = page.locator('.glimpse')
    await body.waitFor()
    expect(await page.locator('.scroll').evaluate((list) => list.scrollWidth - list.clientWidth)).toBe(0)
    expect((await body.boundingBox()).width).toBeGreaterThan(150)

    await page.setViewportSize({ width: 360, height: 720 })
    await tour.open(['users', 'guest'])
    await page.getByText('Configure: all').first().waitFor()
    expect(await page.locator('.scroll').evaluate((list) => list.scrollWidth - list.clientWidth)).toBe(0)
  })

  test('a publish says that a queue has dropped the message, and a refusal ends the earlier result', async () => {
    const { page, form } = tour
    await tour.declare('none', { 'x-max-length': 0 })
    await tour.declare('one', { 'x-max-length': 1, 'x-overflow': 'reject-publish' })
    onTestFinished(async () => {
      for (const name of ['none', 'one']) await tour.console.api('DELETE', `queues/%2F/${name}`)
    })
    const button = form.getByRole('button', { name: 'Publish message' })
    await tour.open(['queues', '/', 'none'], 'form=publish')
    await form.getByText('drops the message').waitFor()
    await button.click()
    await form.getByText('not every queue keeps it').waitFor()

    await tour.open(['queues', '/', 'one'], 'form=publish')
    await form.getByText('accepts the message').waitFor()
    await button.click()
    await form.getByText('Published.').waitFor()
    await button.click()
    await form.getByRole('alert').waitFor()
    expect(await form.getByText('Published').count()).toBe(0)
    await page.goto('about:blank')
    expect(tour.complaints.splice(0)).toEqual([expect.stringContaining('status of 400')])
  })
})
