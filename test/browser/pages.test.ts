// Layout and accessibility of every page, including RabbitMQ's URLs, in both themes on large and small screens.

import { chromiumPath, openShop, type SampleShop } from '@warren/testkit/browser'
import { connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

/** The expected heading of each URL. `{node}` and `{client}` stand for generated names. */
const PAGES: Readonly<Record<string, string>> = {
  '': 'Overview',
  queues: 'Queues',
  'queues/%2F/orders.paid': 'orders.paid',
  'queues/%2F/reports.nightly': 'reports.nightly',
  'queues/%2F/reports.nightly?tab=messages': 'reports.nightly',
  'queues/%2F/emails?tab=clients': 'emails',
  'queues/%2F/emails?tab=routes': 'emails',
  exchanges: 'Exchanges',
  'exchanges/%2F/orders': 'orders',
  'exchanges/%2F/amq.default': '(default)',
  connections: 'Connections',
  'connections/{client}': 'web-shop',
  applications: 'Applications',
  changes: 'History of changes',
  refusals: 'Nacks, drops and disconnects',
  'find-message': 'Find a message',
  channels: 'Channels',
  'channels/{client}%20(1)': '(1)',
  consumers: 'Consumers',
  cluster: 'Cluster',
  'nodes/{node}': 'rabbit1',
  policies: 'Policies',
  'policies/%2F/short': 'short',
  users: 'Users',
  'users/anna': 'anna',
  rights: 'Permissions',
  vhosts: 'Virtual hosts',
  'vhosts/%2F': '/',
  limits: 'Limits',
  definitions: 'Definitions',
  'feature-flags': 'Feature flags',
  jobs: 'Jobs',
  shovels: 'Shovels',
  'dynamic-shovels/%2F/copies': 'copies',
  federation: 'Federation',
  'federation-upstreams': 'Upstreams',
  migration: 'Migration',
}
const FORMS = [
  ...['queues?form=add', 'queues/%2F/emails?form=bind', 'queues/%2F/emails?form=publish', 'exchanges?form=add'],
  ...[
    'exchanges/%2F/orders?form=publish',
    'exchanges/%2F/orders?form=bind',
    'cluster?form=colour',
    'cluster?form=name',
    'cluster?form=rebalance',
  ],
  ...['policies?form=add', 'policies/%2F/short?form=change', 'users?form=add', 'users/anna?form=change'],
  ...[
    'users/anna?form=permit',
    'users/anna?form=topic',
    'vhosts?form=add',
    'vhosts/%2F?form=change',
    'limits?form=add',
  ],
  ...['shovels?form=add', 'federation-upstreams?form=add', 'federation-upstreams/%2F/main'],
]
/** RabbitMQ URLs that map to a different page. */
const OTHERS: Readonly<Record<string, string>> = {
  'cluster-name': 'Cluster',
  top: 'Cluster',
  'top/{node}/20': 'rabbit1',
  'top/ets': 'Cluster',
  'top/ets/{node}/20': 'rabbit1',
  'process/%3C0.1.0%3E': 'Cluster',
  'stream/connections': 'Connections',
  'stream/connections/%2F/name': 'Connections',
  'dynamic-shovels': 'Shovels',
}

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3)
  let shop: SampleShop
  let client = ''
  beforeAll(async () => {
    const { api, cluster } = tour.console
    await api('PUT', 'vhosts/second', {})
    const definition = { 'max-length': 5000, 'ha-mode': 'all' }
    await api('PUT', 'policies/%2F/short', { pattern: '^emails$', definition })
    const copies = { 'src-uri': 'amqp://', 'src-queue': 'orders.dead', 'dest-uri': 'amqp://', 'dest-queue': 'copies' }
    await api('PUT', 'vhost-limits/%2F/max-queues', { value: 100 })
    await api('PUT', 'users/anna', { password: 'secret', tags: 'management' })
    await api('PUT', 'permissions/%2F/anna', { configure: '', write: '', read: '^emails$' })
    shop = await openShop(cluster.nodes.map(({ uri }) => uri))
    await api('PUT', 'parameters/shovel/%2F/copies', { value: copies })
    await api('PUT', 'parameters/federation-upstream/%2F/main', { value: { uri: 'amqp:///second' } })
    const found = await api('GET', 'connections?page=1&name=web-shop')
    client = (found as { readonly items: readonly { readonly name: string }[] }).items[0]?.name ?? ''
    await tour.page.reload() // The console loads the vhosts once, at start-up.
  })
  afterAll(() => shop?.stop())

  async function open(address: string, heading = ''): Promise<void> {
    const { page, base, console } = tour
    const named = address
      .replace('{node}', encodeURIComponent(console.cluster.node(1).name))
      .replace('{client}', encodeURIComponent(client))
    await tour.leave()
    await page.goto(`${base}#/${named}`)
    await page.getByRole('heading', { level: 1, name: heading }).waitFor()
  }

  test.each(Object.entries(PAGES))('the page #/%s fits each screen and is accessible', async (address, heading) => {
    await open(address, heading)
    await tour.inspect(`page ${address}`)
  })

  test('the page of a node shows its memory by use', async () => {
    await open('nodes/{node}', 'rabbit1')
    const section = tour.page.locator('section', { has: tour.page.getByRole('heading', { name: 'Memory by use' }) })
    await section.getByText('Deduplication').waitFor()
    await section.getByText('Heap').waitFor()
  })

  test("the page of a node shows its main thread's load", async () => {
    await open('nodes/{node}', 'rabbit1')
    const section = tour.page.locator('section', { has: tour.page.getByRole('heading', { name: 'Thread load' }) })
    await section.getByText('main', { exact: true }).waitFor()
    await section.getByText(/\d+ %/).first().waitFor()
  })

  test('the page of refusals explains a nack, and shows the names of queues as text', async () => {
    const { api } = tour.console
    const name = '<b>x</b> full'
    await api('PUT', `queues/%2F/${encodeURIComponent(name)}`, {
      arguments: { 'x-max-length': 0, 'x-overflow': 'reject-publish' },
    })
    const connection = await connect(tour.console.cluster.node(2).uri, {
      clientProperties: { connection_name: 'billing' },
    })
    const channel = await connection.createConfirmChannel()
    channel.sendToQueue(name, Buffer.from('m'))
    await expect(channel.waitForConfirms()).rejects.toThrow('nacked')
    channel.on('error', () => {})
    await expect(channel.checkQueue('invoices.missing')).rejects.toThrow('NOT_FOUND')
    await connection.close()

    await open('refusals', 'Nacks, drops and disconnects')
    await tour.page
      .getByRole('table', { name: 'Totals by cause' })
      .getByText('Add consumers, or raise the limit.')
      .waitFor()
    await tour.page.getByRole('table', { name: 'Recent events' }).getByText(name).waitFor()
    await tour.inspect('refusals with events')
    await api('DELETE', `queues/%2F/${encodeURIComponent(name)}`)
  })

  test('the page of a node shows its workload', async () => {
    // The last node serves the console, so the page's own requests are part of its workload.
    await open(`nodes/${encodeURIComponent(tour.console.cluster.node(3).name)}`, 'rabbit3')
    await tour.page.getByRole('table', { name: 'Workload by source' }).getByText('HTTP API').waitFor()
  })

  test.each(FORMS)('the form #/%s fits each screen and is accessible', async (address) => {
    await open(address)
    await tour.form.getByText('Equivalent commands').first().click()
    await tour.inspect(`form ${address}`)
  })

  test.each(Object.entries(OTHERS))('the address #/%s of RabbitMQ opens %s', (address, heading) =>
    open(address, heading),
  )

  test('menus and dialogs fit each screen and are accessible', async () => {
    const { page } = tour
    await open('queues', 'Queues')
    await page.getByText('Columns').first().click()
    await tour.inspect('above columns')
    await page.getByText('Columns').first().click()
    await page.locator('.bar summary').click()
    await tour.inspect('above settings')
    await page.locator('.bar summary').click()
    await page.getByLabel('select all rows on this page').check()
    await page.getByRole('button', { name: 'Purge' }).click()
    await tour.inspect('above question')
    await page.keyboard.press('Escape')
    await page.getByRole('banner').getByRole('button', { name: 'Search' }).click()
    await page.keyboard.type('order')
    await page.getByRole('option', { name: /orders.paid/ }).waitFor()
    await tour.inspect('above finder')
    await page.keyboard.press('Escape')
    await page.keyboard.press('?')
    await page.getByRole('dialog', { name: 'Keyboard shortcuts' }).waitFor()
    await tour.inspect('above keys')
    await page.keyboard.press('Escape')
    await page.goto('about:blank')
    await page.context().clearCookies()
    await page.goto(tour.base)
    await page.getByRole('button', { name: 'Sign in' }).waitFor()
    await tour.inspect('above sign-in')
  })
})
