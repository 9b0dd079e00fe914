// Streams in the console: super streams and their partitions, replicas, lag, rewinding, browsing and truncation.
import { chromiumPath } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import amqp from 'amqplib'
import { describe, expect, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(2)
  const table = (name: string) => tour.page.getByRole('table', { name })
  const lag = async () => (await tour.console.api('GET', 'stream-groups/%2F/orders-0'))[0]?.lag

  test('a super stream is added, and shows its partitions and the lag of a stopped group', async () => {
    const { page, form } = tour
    await tour.open(['streams'], 'form=add')
    await form.getByLabel('Name').fill('orders')
    await form.getByLabel('Partitions').fill('2')
    await form.getByRole('button', { name: 'Add super stream' }).click()
    await table('Partitions').getByRole('link', { name: 'orders-1' }).waitFor()
    const connection = await amqp.connect(tour.console.cluster.node(1).uri)
    const channel = await connection.createConfirmChannel()
    for (let i = 0; i < 5; i += 1) channel.publish('orders', '0', Buffer.from(`order ${i}`))
    await channel.waitForConfirms()
    await channel.prefetch(5)
    const acknowledgeTwo = (message) => message.properties.headers['x-stream-offset'] < 2 && channel.ack(message)
    await channel.consume('orders', acknowledgeTwo, {
      arguments: { 'x-stream-group': 'billing', 'x-stream-offset': 'first' },
    })
    await until('two messages are committed', async () => (await lag()) === 3)
    await connection.close()
    await page.reload()
    await table('Consumer groups')
      .getByRole('row', { name: /billing orders-0 1 3/ })
      .waitFor()
    await tour.inspect('super stream')
    await tour.open(['streams'])
    await table('Super streams').getByRole('link', { name: 'orders' }).waitFor()
    await tour.inspect('streams')
  })

  test('a partition shows its replicas, and its group is rewound', async () => {
    const { page, form } = tour
    await tour.open(['queues', '/', 'orders-0'])
    await table('Replicas').getByText('in sync').waitFor()
    await tour.inspect('stream')
    await page.getByRole('link', { name: 'Rewind' }).click()
    await form.getByLabel('Position').fill('4')
    await form.getByRole('button', { name: 'Rewind', exact: true }).click()
    await page.getByRole('button', { name: 'Rewind group' }).click()
    await until('the group is rewound', async () => (await lag()) === 1)
    await form.waitFor({ state: 'detached' }) // Closing the form navigates, which would replace the next test's page.
  })

  test('messages are browsed from an offset, and truncated', async () => {
    const { page, form } = tour
    await tour.open(['queues', '/', 'orders-0'], 'tab=messages&from=3')
    await table('Messages').getByText('order 4').waitFor()
    expect(await table('Messages').getByRole('rowheader').allTextContents()).toEqual(['3', '4'])
    await tour.inspect('stream messages')
    await page.getByRole('link', { name: 'Truncate' }).click()
    await form.getByLabel('Keep messages from').fill('2')
    await form.getByRole('button', { name: 'Truncate', exact: true }).click()
    await page.getByRole('dialog').getByRole('textbox').fill('orders-0')
    await page.getByRole('button', { name: 'Truncate orders-0' }).click()
    await until('two messages are gone', async () => (await tour.queue('orders-0')).first_offset === 2)
  })
})
