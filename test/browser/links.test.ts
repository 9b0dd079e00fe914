// Shovels and federation between two vhosts, and migration planning.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chromiumPath, signIn, type Visit, visit } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { type ConsoleCluster, startConsole } from './support/console-cluster.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  let console: ConsoleCluster
  let visited: Visit
  let base = ''
  const publish = (exchange: string, key: string): Promise<unknown> =>
    console.api('POST', `exchanges/%2F/${exchange}/publish`, {
      routing_key: key,
      properties: {},
      payload: 'x',
      payload_encoding: 'string',
    })
  const messagesIn = async (queue: string): Promise<unknown> =>
    ((await console.api('GET', `queues/${queue}?columns=messages`)) as { readonly messages: number }).messages
  beforeAll(async () => {
    console = await startConsole(1)
    base = console.bases[0] ?? ''
    await console.api('PUT', 'vhosts/branch', {})
    for (const queue of ['%2F/orders', 'branch/archive']) await console.api('PUT', `queues/${queue}`, { durable: true })
    visited = await visit(base)
    await signIn(visited.page, base)
  })
  afterAll(async () => {
    await visited?.close()
    await console?.cluster.close()
  })
  beforeEach(() => {
    visited.complaints.length = 0
  })

  test('a shovel is added, shows its error, is fixed and is deleted', async () => {
    const { page } = visited
    await page.goto(`${base}#/dynamic-shovels?form=add`)
    const form = page.getByRole('complementary', { name: 'Add a shovel' })
    await form.getByLabel('Name', { exact: true }).fill('to-archive')
    const [from, to] = [form.getByRole('group', { name: 'Source' }), form.getByRole('group', { name: 'Destination' })]
    await from.getByLabel('Queue', { exact: true }).fill('orders')
    await to.getByLabel('Queue', { exact: true }).fill('archive')
    const own = console.cluster.node(1).uri.replace(/\/\/.*@/, '//nobody:secret@') // The user does not exist.
    await to.getByLabel('URI').fill(`${own}/branch`)
    await form.getByText('Equivalent commands').click()
    expect(await form.locator('pre').first().textContent()).not.toContain('secret')
    await form.getByRole('button', { name: 'Add shovel' }).click()
    await page.getByRole('row', { name: /^to-archive .*failed/ }).waitFor()
    await page.getByRole('link', { name: 'to-archive' }).click()
    await page.getByRole('alert').getByText('The shovel is not running').waitFor()
    expect(await page.getByRole('main').textContent()).not.toContain('secret')

    await page.getByRole('link', { name: 'Edit', exact: true }).click()
    await page.getByRole('group', { name: 'Destination' }).getByLabel('URI').fill('amqp:///branch')
    await page.getByRole('button', { name: 'Save shovel' }).click()
    await page.getByText('archive, vhost branch').waitFor()
    await publish('amq.default', 'orders')
    await until('it was carried', async () => (await messagesIn('branch/archive')) === 1)
    await page.getByRole('button', { name: 'Delete' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Delete shovel' }).click()
    await page.getByText('No shovels.').waitFor()
    expect(visited.complaints).toEqual([])
  })

  test('an upstream is added, and its link appears once a policy uses it', async () => {
    const { page } = visited
    await page.goto(`${base}#/federation-upstreams?form=add`)
    const form = page.getByRole('complementary', { name: 'Add an upstream' })
    await form.getByLabel('Virtual host').selectOption('branch')
    await form.getByLabel('Name').fill('main')
    await form.getByLabel('URI').fill('amqp:///%2F')
    await page.getByRole('button', { name: 'Add upstream' }).click()
    await page.getByRole('row', { name: /^main branch/ }).waitFor()
    const policy = { pattern: '^amq.topic$', 'apply-to': 'exchanges', definition: { 'federation-upstream': 'main' } }
    await console.api('PUT', 'policies/branch/news', policy)
    await page.getByRole('link', { name: 'Federation' }).click()
    await page.getByRole('row', { name: /^amq\.topic exchange branch main .* running/ }).waitFor()
    expect(visited.complaints).toEqual([])
  })

  test('planning a migration changes nothing and reports errors', async () => {
    const { page } = visited
    await page.goto(`${base}#/migration`)
    await page.getByLabel('Management URL').fill(base)
    await page.getByLabel('RabbitMQ administrator').fill('guest')
    await page.getByLabel('RabbitMQ password').fill('hunter-2')
    await page.getByRole('button', { name: 'Plan migration' }).click()
    await page.getByRole('alert').waitFor()
    expect(await page.getByRole('alert').textContent()).not.toContain('hunter-2')
    expect(await console.api('GET', 'migration?if-any=true')).toBeNull()
  })

  test('an imported shovel and an imported upstream are resumed', async () => {
    const { page } = visited
    const vhost = 'imported'
    const uri = `${new URL(vhost, console.cluster.nodes[0]?.uri)}`
    const shovel = { 'src-uri': uri, 'src-queue': 'in', 'dest-uri': `amqp:///${vhost}`, 'dest-queue': 'out' }
    await console.api('PUT', `vhosts/${vhost}`, {})
    onTestFinished(async () => void (await console.api('DELETE', `vhosts/${vhost}`)))
    await console.api('POST', `definitions/${vhost}`, {
      rabbit_version: '3.10.8',
      parameters: [
        { component: 'shovel', name: 'mover', value: shovel },
        { component: 'federation-upstream', name: 'central', value: { uri, exchange: 'amq.fanout' } },
      ],
      policies: [{ name: 'news', pattern: '^news$', definition: { 'federation-upstream': 'central' } }],
      exchanges: [{ name: 'news', type: 'fanout' }],
    })

    await page.goto(`${base}#/shovels/${vhost}/mover`)
    await page.getByText('The shovel is suspended').waitFor()
    await page.getByRole('button', { name: 'Resume', exact: true }).click()
    await expect.poll(() => console.api('GET', `shovels/${vhost}`)).toMatchObject([{ state: 'running' }])

    await page.goto(`${base}#/federation`)
    await page.getByRole('button', { name: 'Resume upstream' }).click()
    await expect.poll(() => console.api('GET', `federation-links/${vhost}`)).toMatchObject([{ status: 'running' }])
    expect(visited.complaints).toEqual([])
    await page.goto('about:blank') // The vhost is deleted next.
  })

  test('a static shovel is listed without a link, because it has no vhost and no page', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'warren-test-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    writeFileSync(join(folder, 'rabbitmq.conf'), '')
    writeFileSync(
      join(folder, 'advanced.config'),
      `[{rabbitmq_shovel, [{shovels, [{mover, [
        {source, [{uris, ["amqp://"]}, {queue, <<"orders">>}]}, {destination, [{uris, ["amqp://"]}]}]}]}]}].`,
    )
    const { cluster, bases } = await startConsole(1, ['--config', join(folder, 'rabbitmq.conf')])
    onTestFinished(() => cluster.close())
    const { page, close } = await visit(bases[0])
    onTestFinished(close)
    await signIn(page, bases[0], { hash: '#/shovels' })
    const row = page.getByRole('row', { name: /^mover/ })
    await row.waitFor()
    expect(await row.getByRole('link').count()).toBe(0)
  })
})
