// The console of a standby node, before and after the loss of the primary site.

import { chromiumPath, signIn, visit } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { describe, expect, onTestFinished, test } from 'vitest'
import { consoleUrl, startConsole } from './support/console-cluster.ts'

const BANNER = 'This node belongs to the standby site'
const QUEUE = '<img src=x> & "orders"'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  test('the cluster page shows the standby site, the loss of the primary site, and the kept messages', async () => {
    const { cluster, api } = await startConsole(2, [], ['east', 'west'])
    onTestFinished(() => cluster.close())
    const [east, west] = cluster.nodes
    await api('PUT', `queues/%2F/${encodeURIComponent(QUEUE)}`, { durable: true })
    const declaredAtMs = Date.now()
    await until('the queue is copied', async () => (await api('GET', 'standby')).confirmed_before > declaredAtMs)

    await west.mustCtl('stop_app')
    const message = { routing_key: QUEUE, payload: 'kept', properties: { delivery_mode: 2 } }
    await api('POST', 'exchanges/%2F/amq.default/messages', { messages: [message] })
    await east.kill()
    await west.mustCtl('start_app')

    const base = await consoleUrl(west)
    const { page, complaints, close } = await visit(base)
    onTestFinished(close)
    await signIn(page, base, { hash: '#/cluster' })
    const sites = page.getByRole('table', { name: 'Nodes of both sites' })
    await page.getByText(BANNER).waitFor()
    await page.getByText('Cause of the lag: the primary site is unreachable').waitFor()
    await page.getByText('unknown', { exact: true }).waitFor()
    await sites.getByRole('row', { name: /east primary unreachable/ }).waitFor()
    await sites.getByRole('row', { name: /west standby reachable/ }).waitFor()
    expect(complaints).toEqual([])

    await page.goto('about:blank')
    await west.mustCtl('promote_standby', '--force')
    east.start()
    await until('the message is kept', async () => /\tkept/.test(await west.mustCtl('list_kept_messages')), 60_000)

    await west.mustCtl('switchover')
    const primaryBase = await consoleUrl(east)
    const primary = await visit(primaryBase)
    onTestFinished(primary.close)
    await signIn(primary.page, primaryBase, { hash: '#/cluster' })
    await primary.page.getByRole('table', { name: 'Kept messages' }).getByRole('link', { name: QUEUE }).waitFor()
    await primary.page.getByText('Manual: saved after a promotion.').waitFor()
    expect(await primary.page.getByText(BANNER).count()).toBe(0)
    expect(primary.complaints).toEqual([])
  })
})
