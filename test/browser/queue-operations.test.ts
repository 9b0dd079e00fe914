// The queue list with internal queues and long names, and pausing and moving a queue.
import { chromiumPath } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { describe, expect, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

const LONG = 'Acme.Warehouse.Contracts:InventoryReservationRequested.eu-central.dead-letter'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(2)

  test('the list hides internal queues until they are chosen, and shows every column beside a long name', async () => {
    const { page, console } = tour
    await console.api('PUT', 'vhosts/other', {})
    await console.api('PUT', 'exchanges/%2F/later', {
      type: 'x-delayed-message',
      arguments: { 'x-delayed-type': 'direct' },
    })
    await tour.declare(LONG, { 'x-single-active-consumer': true, 'x-message-ttl': 60_000 })
    await tour.open(['queues'])
    await page.getByRole('link', { name: LONG }).waitFor()
    expect(await page.locator('tbody tr').count()).toBe(1)
    await tour.inspect('queues with a long name')
    expect(await page.locator('.scroll').evaluate((list) => list.scrollWidth - list.clientWidth)).toBe(0)
    await page.getByLabel('Internal queues').selectOption('shown')
    await page.getByRole('link', { name: 'amq.delayed.later' }).waitFor()
  })

  test('a queue is paused, resumed and moved to another node', async () => {
    const { page, console } = tour
    await tour.declare('orders')
    await tour.publish('orders', ['one'])
    await tour.open(['queues', '/', 'orders'])
    await page.getByRole('link', { name: 'Pause' }).click()
    expect(await tour.ctlWords()).toContain('pause_queue')
    await tour.form.getByRole('button', { name: 'Pause deliveries' }).click()
    await page.getByRole('button', { name: 'Resume' }).waitFor()
    await tour.open(['queues'])
    await page
      .getByRole('row', { name: /orders.*paused/ })
      .getByRole('link')
      .click()
    await page.getByRole('button', { name: 'Resume' }).click()
    await page.getByRole('link', { name: 'Pause' }).waitFor()
    expect((await tour.queue('orders'))['paused']).toBeUndefined()

    await page.getByRole('link', { name: 'Move to node' }).click()
    await tour.inspect('move a queue')
    await tour.form.getByRole('button', { name: 'Move queue' }).click()
    await until('it has moved', async () => (await tour.queue('orders'))['node'] === console.cluster.node(2).name)
    await tour.holds('orders', ['one'])
  })
})
