// Findings on the overview and in the queue list: dead-letter queues, muting, and a node that dies.
import { chromiumPath } from '@warren/testkit/browser'
import { describe, expect, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(3)
  const row = (name: string) =>
    tour.page.getByRole('row').filter({ has: tour.page.getByRole('link', { name, exact: true }) })

  test('a dead-letter queue is not a warning, but a work queue in a retry loop is', async () => {
    const { page, console } = tour
    const deadLetterTo = (key: string) => ({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': key })
    await tour.declare('work', deadLetterTo('parked'))
    await tour.declare('retry', deadLetterTo('work'))
    await tour.declare('parked')
    for (const queue of ['work', 'parked']) await tour.publish(queue, ['x'])
    expect(await console.api('GET', 'attention')).toMatchObject([{ code: 'no_consumers', object: { name: 'work' } }])
    await tour.open(['queues'])
    await row('work').getByText('no consumers').waitFor()
    expect(await row('parked').getByText('no consumers').count()).toBe(0)
    await tour.open(['queues', '/', 'parked'])
    await page.getByText('Dead-letter queue with 1 message').waitFor()
  })

  test('a finding is muted and unmuted on the overview', async () => {
    const { page } = tour
    await tour.open([])
    await page.getByRole('button', { name: 'Mute', exact: true }).click()
    await page.getByText('No problems found.').waitFor()
    await page.getByText('1 muted finding').click()
    await tour.inspect('overview with a muted finding')
    await page.getByRole('button', { name: 'Unmute' }).click()
    await page.getByText('No problems found.').waitFor({ state: 'detached' })
  })

  test('a single disc node among three is a warning on the cluster page, and a pair with a witness is none', async () => {
    const { page, console } = tour
    const changeType = async (number, type) => {
      for (const words of [['stop_app'], ['change_cluster_node_type', type], ['start_app']])
        await console.cluster.node(number).mustCtl(...words)
    }
    // The browser uses node 3, which answers 503 while its application is stopped.
    await page.goto('about:blank')
    for (const number of [2, 3]) await changeType(number, 'ram')
    await tour.open(['cluster'])
    await page.getByText('Only 1 disc node').waitFor()
    await tour.inspect('cluster with too few disc nodes')

    await changeType(2, 'disc')
    await page.getByText(/Only \d disc node/).waitFor({ state: 'detached' })
    await page.goto('about:blank')
    await changeType(3, 'disc')
  })

  test('a node that dies is one incident, and the list marks the queues that lost a replica', async () => {
    const { page, console } = tour
    for (const name of ['work', 'parked']) await console.api('DELETE', `queues/%2F/${name}`)
    const lost = console.cluster.node(2)
    await console.api('PUT', 'policies/%2F/mirrored', { pattern: '^mirrored', definition: { 'ha-mode': 'all' } })
    for (const number of [1, 2, 3]) {
      await console.api('PUT', `queues/%2F/single-${number}`, { durable: true, node: lost.name })
      await tour.declare(`mirrored-${number}`)
      await tour.declare(`quorum-${number}`, { 'x-queue-type': 'quorum' })
    }
    await tour.publish('single-1', ['one', 'two'])
    expect(await tour.queue('single-1')).toMatchObject({ messages: 2 })
    await lost.kill()
    await tour.open([])
    const findings = page.getByRole('region', { name: 'Findings' })
    await findings.getByText('3 queues unavailable, 6 queues missing a replica').click()
    await findings.getByRole('link', { name: 'quorum-3' }).waitFor()
    expect(await findings.locator('.notice').count()).toBe(1)
    expect(await findings.locator('li', { hasText: 'quorum-3' }).textContent()).toContain('2 of 3 replicas are in sync')
    await tour.inspect('overview with a node down')
    await tour.open(['queues'])
    for (const name of ['mirrored-1', 'quorum-1']) await row(name).getByText('replica missing').waitFor()
    await tour.inspect('queues with a node down')
    await console.cluster.node(1).mustCtl('mute_finding', 'node_down', lost.name)
    expect(await console.api('GET', 'attention')).toMatchObject(Array(3).fill({ code: 'not_served' }))
  })

  test('a queue that is down shows its last known size, and its node says what a removal would delete', async () => {
    const { page, console } = tour
    await page.setViewportSize({ width: 1366, height: 768 })
    await tour.open(['queues'])
    await row('single-1').getByText('(2)').waitFor()
    expect(await page.locator('.scroll').evaluate((list) => list.scrollWidth - list.clientWidth)).toBe(0)

    await tour.open(['queues', '/', 'single-1'])
    await page.locator('.stats > div', { hasText: 'Last known length' }).getByText('2', { exact: true }).waitFor()
    expect(await page.getByText('Collecting samples').count()).toBe(0)
    await tour.inspect('a queue that is down')

    await tour.open(['nodes', console.cluster.node(2).name])
    await page.getByText(/^Queue 'single-1' in vhost '\/' will be deleted/).waitFor()
    await page.getByText(/^Unknown: the number of messages that queue 'single-1' .* it had 2 at/).waitFor()
    await row('single-1').getByText('deleted').waitFor()
    await tour.inspect('a node that is down')
  })
})
