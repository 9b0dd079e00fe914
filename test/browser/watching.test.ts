// Monitoring a cluster: clients, alarms, limits, colours and upgrades.
import { zstdCompressSync } from 'node:zlib'
import { chromiumPath, leavePage, signIn, type Visit, visit } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { type ChannelModel, connect } from 'amqplib'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { StompSocket } from '../conformance/protocols/stomp-socket.ts'
import { type ConsoleCluster, startConsole } from './support/console-cluster.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  let console: ConsoleCluster
  let visited: Visit
  let clients: readonly ChannelModel[] = []
  let base = ''
  beforeAll(async () => {
    console = await startConsole(3, ['--stomp-port', '0'])
    base = console.bases[0] ?? ''
    await console.api('PUT', 'queues/%2F/mails', { durable: true })
    clients = await Promise.all(
      ['mailer-1', 'mailer-2', 'shop'].map(async (name) => {
        const client = await connect(console.cluster.node(1).uri, { clientProperties: { connection_name: name } })
        client.on('error', () => undefined) // The console closes some of them.
        return client
      }),
    )
    visited = await visit(base)
    await signIn(visited.page, base)
  })
  afterAll(async () => {
    await Promise.allSettled(clients.map((client) => client.close()))
    await visited?.close()
    await console?.cluster.close()
  })
  beforeEach(() => {
    visited.complaints.length = 0
  })

  test('an alarm appears on every page, with its start time and the blocked connections', async () => {
    const { page } = visited
    const shop = clients[2]
    const channel = await shop?.createChannel()
    await console.cluster.node(1).mustCtl('set_vm_memory_high_watermark', 'absolute', '1')
    await until('the publisher is blocked', async () => {
      channel?.sendToQueue('mails', Buffer.from('x'))
      const found = (await console.api('GET', 'connections?columns=state')) as readonly { readonly state: string }[]
      return found.some(({ state }) => state === 'blocked')
    })
    await page.goto(`${base}#/policies`)
    const alarm = page.getByRole('alert').filter({ hasText: 'Publishers are blocked' })
    await alarm.getByText(/Since \d+:\d+:\d+/).waitFor()
    await alarm.getByRole('link', { name: '1 blocked connection' }).click()
    await page
      .getByRole('row', { name: /shop/ })
      .getByText(/since .*, low on memory/)
      .waitFor()
    await console.cluster.node(1).mustCtl('set_vm_memory_high_watermark', '0.8')
    await alarm.waitFor({ state: 'detached' })
    expect(visited.complaints).toEqual([])
  })

  test('connections are found by the names of their clients, and closed by application', async () => {
    const { page } = visited
    await page.goto(`${base}#/connections`)
    await page.getByLabel('Filter by name').fill('MAILER-2')
    await page.getByText('1 of 3 connections').waitFor()
    await page.getByRole('link', { name: 'By application' }).click()
    await page
      .getByRole('row', { name: /mailer/ })
      .getByRole('button', { name: 'Close all' })
      .click()
    const question = page.getByRole('dialog', { name: 'Close 2 connections?' })
    await question.getByText('mailer-2').waitFor()
    await question.getByLabel(/^Type/).fill('2')
    await question.getByRole('button', { name: 'Close 2 connections' }).click()
    await page.getByText('1 application').waitFor()
    expect(visited.complaints).toEqual([])
  })

  test('each consumer is shown with its unacknowledged messages', async () => {
    const { page } = visited
    const channel = await clients[2]?.createChannel()
    await channel?.prefetch(2)
    for (let i = 0; i < 3; i += 1) channel?.sendToQueue('mails', Buffer.from('x'))
    await channel?.consume('mails', () => undefined, { consumerTag: 'slow' })
    await page.goto(`${base}#/queues/%2F/mails?tab=clients`)
    await page.getByRole('row', { name: /^shop slow .* 2 [\d.]+ s amqplib [\d.]+$/ }).waitFor()
    await page.goto(`${base}#/consumers`)
    await page.getByRole('row', { name: /^mails slow .* guest 2 2 \S+ \S+ yes running$/ }).waitFor()
    await channel?.close()
  })

  test('a single active consumer is diagnosed, with a link to the clients', async () => {
    const { page } = visited
    const channel = await clients[2]?.createChannel()
    await channel?.assertQueue('line', { arguments: { 'x-single-active-consumer': true } })
    await channel?.prefetch(1)
    for (const consumerTag of ['works', 'waits']) await channel?.consume('line', () => undefined, { consumerTag })
    for (let i = 0; i < 3; i += 1) channel?.sendToQueue('line', Buffer.from('x'))
    await page.goto(`${base}#/queues/%2F/line`)
    await page.getByText('One active consumer, 1 on standby').waitFor()
    await page.getByRole('link', { name: 'View consumers' }).click()
    await page
      .getByRole('table', { name: 'Consumers' })
      .getByRole('row', { name: /^shop works .* running \S+ \S+ 1 / })
      .waitFor()
    await page
      .getByRole('table', { name: 'Publishers' })
      .getByRole('row', { name: /^shop .* guest default line .* amqplib [\d.]+$/ })
      .waitFor()
    await leavePage(page, base)
    await channel?.deleteQueue('line')
    await channel?.close()
    expect(visited.complaints).toEqual([])
  })

  test('a connection is closed from its channel’s page, and the client receives the reason', async () => {
    const { page } = visited
    const client = await connect(console.cluster.node(2).uri)
    client.on('error', () => undefined)
    const closed = new Promise((told) => client.once('close', told))
    await client.createChannel()
    await page.goto(`${base}#/channels`)
    await page
      .getByRole('row')
      .filter({ hasText: console.cluster.node(2).name })
      .getByRole('link')
      .click()
    await page.getByRole('button', { name: 'Close connection' }).click()
    await page.getByLabel('Reason').fill('it hangs')
    await page.getByRole('dialog').getByRole('button', { name: 'Close connection' }).click()
    expect(String(await closed)).toContain('it hangs')
    await page.waitForURL(/#\/channels$/)
  })

  test('an action that ends after the user has moved to another page does not navigate', async () => {
    const { page } = visited
    await console.api('PUT', 'vhosts/leaving')
    const { promise: hasMoved, resolve: moved } = Promise.withResolvers<void>()
    await page.route('**/api/confirmed/vhosts/leaving', async (route) => {
      if (route.request().method() === 'DELETE') await hasMoved
      await route.continue()
    })
    await page.goto(`${base}#/vhosts/leaving`)
    await page.getByRole('button', { name: /^Delete/ }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel(/^Type/).fill('leaving')
    await dialog.getByRole('button', { name: /^Delete/ }).click()
    await page.goto(`${base}#/policies`)
    moved()
    await dialog.waitFor({ state: 'detached' })
    expect(page.url()).toBe(`${base}#/policies`)
    await page.unrouteAll()
  })

  test('the list of connections names the protocol of each', async () => {
    const { page } = visited
    const { listeners } = await console.api('GET', 'overview')
    const client = await StompSocket.open(listeners.find(({ protocol }) => protocol === 'stomp').port)
    const other = await connect(console.cluster.node(1).uri, { clientProperties: { connection_name: 'other' } })
    await page.goto(`${base}#/connections`)
    await page.getByRole('columnheader', { name: 'Protocol' }).waitFor()
    await page.getByRole('row', { name: /other .* AMQP 0-9-1 / }).waitFor()
    await page
      .getByRole('row', { name: / STOMP 1\.2 / })
      .getByRole('link')
      .first()
      .click()
    await page.getByText('Session ID').waitFor()
    await leavePage(page, base)
    await Promise.all([other.close(), client.send('DISCONNECT').closed()])
  })

  test('a node page shows its listeners', async () => {
    const { page } = visited
    const second = console.cluster.node(2)
    await page.goto(`${base}#/nodes/${encodeURIComponent(second.name)}`)
    await page.locator('.ports').getByText(new URL(second.uri).port).waitFor()
    await page.goto(`${base}#/`)
  })

  test('limits are set and shown with their usage', async () => {
    const { page } = visited
    const open = (await console.api('GET', 'connections?columns=name')) as readonly unknown[]
    await page.goto(`${base}#/limits?form=add`)
    const form = page.getByRole('complementary', { name: 'Set a limit' })
    await form.getByLabel('Name').fill('/')
    await form.getByLabel('Maximum').fill('many')
    await form.getByRole('button', { name: 'Set limit' }).click()
    await form.getByRole('alert').getByText('a whole number').waitFor()
    await form.getByLabel('Maximum').fill('4')
    await form.getByRole('button', { name: 'Set limit' }).click()
    await page.getByRole('row', { name: `/ vhost Connections ${open.length} of 4` }).waitFor()
    await page.goto(`${base}#/vhosts`)
    await page.getByRole('row', { name: new RegExp(` ${open.length} of 4 `) }).waitFor()
    await page.goto(`${base}#/vhosts/%2F`)
    await page.getByLabel('Stored bytes: maximum').fill('64 MiB')
    await page.getByLabel('Stored bytes: maximum').press('Enter')
    await page.getByText(/^\d+ B of 64 MiB$/).waitFor()
    await page.getByLabel('Connections: maximum').fill('')
    await page.getByLabel('Connections: maximum').press('Enter')
    await page.getByText('of 4').waitFor({ state: 'detached' })
    expect(await console.api('GET', 'vhost-limits')).toEqual([{ vhost: '/', value: { 'max-length-bytes': 67108864 } }])
    expect(visited.complaints).toEqual([])
  })

  test('a list keeps its sort order and filter on reload, and hides irrelevant columns', async () => {
    const { page } = visited
    await page.goto(`${base}#/queues?name=mail`)
    await page.getByRole('button', { name: 'Ready' }).click()
    await expect.poll(() => page.url()).toContain('sort=-messages_ready')
    await page.reload()
    const ready = page.getByRole('columnheader', { name: 'Ready' })
    await ready.waitFor()
    expect(await ready.getAttribute('aria-sort')).toBe('descending')
    expect(await page.getByRole('columnheader', { name: 'Vhost' }).count()).toBe(0)
    await page.getByLabel('Filter by name').fill('/(/')
    await page.locator('input[aria-invalid=true]').waitFor()
    await page.getByLabel('Filter by name').fill('nobody')
    await page.getByRole('button', { name: 'Show all' }).click()
    await page.getByRole('link', { name: 'mails' }).waitFor()
  })

  test('the node decompresses a body that the browser cannot', async () => {
    const { page } = visited
    const packed = zstdCompressSync('{"packed":"zstd"}').toString('base64')
    const message = { routing_key: 'mails', properties: {}, payload: packed, payload_encoding: 'base64' }
    await console.api('POST', 'exchanges/%2F/amq.default/publish', message)
    await page.goto(`${base}#/queues/%2F/mails?tab=messages&order=desc`)
    await page.getByRole('table', { name: 'Messages' }).getByRole('link').first().click()
    await page.getByText('Compressed with zstd.').waitFor()
    await page.getByRole('button', { name: 'Decompress' }).click()
    await page.locator('pre', { hasText: '"packed": "zstd"' }).waitFor()
    expect(visited.complaints).toEqual([])
  })

  test('the colour that an administrator has chosen is in the head and in the title', async () => {
    const { page } = visited
    await page.goto(`${base}#/cluster?form=colour`)
    await page.getByLabel('Colour', { exact: true }).selectOption('red')
    await page.getByRole('button', { name: 'Save colour' }).click()
    await page.locator('.frame.coloured').waitFor()
    await expect.poll(() => page.title()).toMatch(/^🟥 Cluster · /)
    await page.goto(`${base}#/cluster?form=colour`)
    await page.getByLabel('Colour', { exact: true }).selectOption('')
    await page.getByRole('button', { name: 'Save colour' }).click()
    await page.locator('.frame.coloured').waitFor({ state: 'detached' })
    expect(visited.complaints).toEqual([])
  })

  test('the permission matrix links each cell to its form', async () => {
    const { page } = visited
    await console.api('PUT', 'users/anna', { password: 'secret', tags: 'management' })
    await console.api('PUT', 'permissions/%2F/anna', { configure: '', write: '^mails$', read: '.*' })
    await page.goto(`${base}#/users`)
    await page.getByRole('link', { name: 'All permissions' }).click()
    await page.getByRole('row', { name: /guest/ }).getByText('full access').waitFor()
    await page.getByRole('link', { name: /write \^mails\$/ }).click()
    await page.getByRole('complementary', { name: 'Permissions of anna' }).waitFor()
    expect(await page.getByLabel('Write', { exact: true }).inputValue()).toBe('^mails$')
  })

  test('messages saved after a partition are shown with their republishing state', async () => {
    const { page } = visited
    const kept = {
      vhost: '/',
      queue: 'lost',
      messages: 12,
      file: 'kept-aside/1',
      state: 'waiting',
      published: 0,
      reason: 'there is no such queue',
    }
    await page.route('**/api/cluster', async (route) => {
      const answer = await route.fetch()
      const facts = (await answer.json()) as { readonly members: readonly { readonly state: object }[] }
      const members = facts.members.map((member) => ({ ...member, state: { ...member.state, kept_aside: [kept] } }))
      await route.fulfill({ response: answer, json: { ...facts, members } })
    })
    await page.goto(`${base}#/cluster`)
    await page
      .getByRole('table', { name: 'Saved messages' })
      .getByRole('link', { name: 'add the queue' })
      .first()
      .click()
    expect(await page.getByRole('complementary').getByLabel('Name', { exact: true }).inputValue()).toBe('lost')
    await page.unrouteAll({ behavior: 'ignoreErrors' })
  })

  test('damaged messages are listed on their queue’s page until the records are cleared', async () => {
    const { page } = visited
    const object = { kind: 'queue', vhost: '/', name: 'mails' }
    const facts = { messages: 3, nodes: ['rabbit1@localhost'] }
    const lost = {
      index: 81,
      messages: 3,
      node: 'rabbit1@localhost',
      file: '7.log',
      offset: 9,
      found: 1_700_000_000_000,
    }
    let isForgotten = false
    await page.route('**/queues/%2F/mails/diagnosis', (route) =>
      route.fulfill({
        json: isForgotten ? [] : [{ type: 'damaged', code: 'damaged', severity: 'error', object, since: null, facts }],
      }),
    )
    await page.route('**/damaged-messages/%2F/mails', async (route) => {
      isForgotten ||= route.request().method() === 'DELETE'
      await (isForgotten ? route.fulfill({ status: 204 }) : route.fulfill({ json: [lost] }))
    })
    await page.goto(`${base}#/queues/%2F/mails`)
    await page.getByRole('heading', { name: 'Damaged on disk: 3 messages' }).waitFor()
    await page.getByRole('button', { name: 'Clear records' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Clear records' }).click()
    await page.getByRole('heading', { name: /^Damaged/ }).waitFor({ state: 'detached' })
    await page.unroute('**/queues/%2F/mails/diagnosis')
    await page.unroute('**/damaged-messages/%2F/mails')
  })

  test('after an upgrade the page reloads once, but not while the user is typing', async () => {
    const { page } = visited
    let loads = 0
    page.on('load', () => {
      loads += 1
    })
    await page.goto(`${base}#/queues?form=add`)
    await page.getByRole('complementary').getByLabel('Name', { exact: true }).fill('half-typed')
    await page.route('**/api/**', async (route) => {
      const response = await route.fetch()
      await route.fulfill({ response, headers: { ...response.headers(), 'x-warren-console': 'console-0123456789.js' } })
    })
    const answered = (): Promise<unknown> => page.waitForResponse(/api\/queues/)
    await answered()
    await answered()
    expect(loads).toBe(0)
    await page.keyboard.press('Escape')
    await until('it has been loaded', () => loads === 1)
    await answered()
    await answered()
    expect(loads).toBe(1)
    await page.unrouteAll({ behavior: 'ignoreErrors' })
  })
})
