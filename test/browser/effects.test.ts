// The dialog shows the broker's dry run for changes of queues, policies, links, users and their deletions.

import { chromiumPath } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

const numbered = (count: number) => Array.from({ length: count }, (_, at) => `m${at}`)

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(1)
  const api = (method: string, path: string, body?: object) => tour.console.api(method, path, body)
  const shows = (text: string | RegExp) => tour.page.getByRole('dialog').getByText(text).first().waitFor()
  const closed = () => tour.page.getByRole('dialog').waitFor({ state: 'detached' })
  const press = (name: string) => tour.page.getByRole('button', { name, exact: true }).click()
  const cancel = async () => {
    await press('Cancel')
    await closed()
  }
  const lowerLimit = async (queue: string, length: string) => {
    await tour.open(['queues', '/', queue], 'form=change')
    await tour.addArgument('Max length')
    await tour.form.getByLabel('Max length', { exact: true }).fill(length)
    await press('Save queue')
  }

  test('a deletion from the list names the retained dropped messages', async () => {
    await api('PUT', 'policies/%2F/none-fits', {
      pattern: '^none-fits$',
      definition: { 'max-length': 0, 'retain-dropped': 86_400_000 },
    })
    await tour.declare('none-fits')
    await tour.publish('none-fits', numbered(25))
    await tour.holds('amq.dropped.none-fits', numbered(25))
    await tour.open(['queues'])
    await tour.page
      .getByRole('row', { name: /none-fits/ })
      .getByRole('checkbox')
      .check()
    await press('Delete')
    await shows(/^25 messages of .* will be lost, because the retained dropped messages/)
    await tour.agree('Delete 1 queue', 'none-fits')
    await closed()
    await expect(tour.queue('none-fits')).rejects.toThrow('404')
  })

  test('a lower limit counts the unacknowledged messages, and asks again when the queue has grown', async () => {
    await tour.declare('growing')
    await tour.publish('growing', numbered(20))
    const client = await connect(tour.console.cluster.node(1).uri)
    onTestFinished(() => client.close())
    const channel = await client.createChannel()
    for (let i = 0; i < 5; i += 1) await channel.get('growing')
    await lowerLimit('growing', '10')
    await shows(/^5 messages of queue 'growing' .* will be lost/)
    await shows(/^Up to 5 messages \(5 unacknowledged\)/)

    await tour.publish('growing', numbered(400))
    await tour.agree('Save queue', 'growing')
    await shows(/^405 messages of queue 'growing' .* will be lost/)
    expect(tour.complaints.splice(0).join()).toContain('status of 409')
    expect(await tour.queue('growing')).toMatchObject({ messages_ready: 415 })
    await tour.agree('Save queue', 'growing')
    await closed()
    await expect.poll(async () => (await tour.queue('growing')).messages_ready).toBe(10)
  })

  test('a password is rotated, and the end of the overlap names the connections with the old one', async () => {
    await api('PUT', 'users/rota', { password: 'rota', tags: '' })
    await api('PUT', 'permissions/%2F/rota', { configure: '', write: '', read: '' })
    const client = await connect(tour.console.cluster.node(1).uri.replaceAll('guest', 'rota'))
    onTestFinished(() => client.close())
    await tour.open(['users', 'rota'], 'form=change')
    await tour.form.getByLabel('Password', { exact: true }).selectOption('set')
    await tour.form.getByLabel('New password').fill('renewed')
    await tour.form.getByLabel('Old password').selectOption('24h')
    await press('Save user')
    await shows(/the present password, when the overlap ends/)
    await tour.page.getByRole('dialog').getByRole('button', { name: 'Save user' }).click()
    await tour.page.getByRole('link', { name: 'Connections that use it' }).click()
    await tour.page.getByRole('row', { name: /rota old password/ }).waitFor()

    await tour.open(['users', 'rota'])
    await press('Clear old password')
    await shows(/1 of its connections logged in with the old password/)
    await tour.page.getByRole('dialog').getByRole('button', { name: 'Clear old password' }).click()
    await tour.page.getByText('The old password is still valid.').waitFor({ state: 'detached' })
  })

  test('the deletion of a policy names the messages that the next policy drops', async () => {
    await api('PUT', 'policies/%2F/big', { pattern: '^orders$', priority: 10, definition: { 'max-length': 100_000 } })
    await api('PUT', 'policies/%2F/cap', { pattern: '^orders$', priority: 0, definition: { 'max-length': 10 } })
    await tour.declare('orders')
    await tour.publish('orders', numbered(500))
    await tour.open(['policies'])
    await tour.page.getByRole('row', { name: /^big/ }).getByRole('button', { name: 'Delete' }).click()
    await shows(/^490 messages of queue 'orders' .* will be lost/)
    await tour.inspect('delete-policy')
    await tour.agree('Delete policy', 'big')
    await tour.holds('orders', numbered(500).slice(490))
    await closed()
  })

  test('a limit tells dead-lettered messages from lost ones, and a dead-letter exchange names its queues', async () => {
    await api('PUT', 'exchanges/%2F/dlx', { type: 'fanout' })
    await tour.declare('dead')
    await api('POST', 'bindings/%2F/e/dlx/q/dead', {})
    for (const [queue, exchange, fate] of [
      ['bound', 'dlx', 'dead-lettered'],
      ['mistyped', 'dxl', 'retained'],
    ]) {
      await tour.declare(queue, { 'x-dead-letter-exchange': exchange })
      await tour.publish(queue, numbered(15))
      await lowerLimit(queue, '5')
      await shows(`10 messages of queue '${queue}' in vhost '/' will be ${fate}`)
      await cancel()
    }

    await tour.open(['exchanges', '/', 'dlx'])
    await press('Delete')
    await shows(/^Queue 'bound' .* its dead-letter exchange 'dlx' no longer leads to a queue/)
    await cancel()
  })

  test('the deletion of a shovel from an exchange names its waiting messages', async () => {
    await tour.declare('full', { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
    const source = { 'src-uri': 'amqp://', 'src-exchange': 'amq.fanout', 'src-exchange-key': '' }
    await api('PUT', 'parameters/shovel/%2F/stuck', {
      value: { ...source, 'dest-uri': 'amqp://', 'dest-queue': 'full' },
    })
    await until(
      'the shovel has bound its queue',
      async () => (await api('GET', 'exchanges/%2F/amq.fanout/bindings/source')).length === 1,
    )
    await api('POST', 'exchanges/%2F/amq.fanout/messages', {
      messages: numbered(27).map((payload) => ({ routing_key: '', payload })),
    })
    await tour.open(['shovels', '/', 'stuck'])
    await press('Delete')
    await shows(/^27 messages .* will be lost, because shovel 'stuck' is deleted/)
    await tour.agree('Delete shovel')
    await closed()
  })

  test('wider permissions name the patterns that they replace, and the effect on open connections', async () => {
    await api('PUT', 'users/amy', { password: 'secret', tags: '' })
    await api('PUT', 'permissions/%2F/amy', { configure: '^amy', write: '^amy', read: '^amy' })
    await tour.open(['users', 'amy'])
    await tour.page.getByRole('table', { name: 'Permissions' }).getByRole('link', { name: 'Edit' }).click()
    await tour.form.getByLabel('Write', { exact: true }).fill('.*')
    await press('Set permissions')
    await shows("User 'amy' will lose the write pattern '^amy' (replaced by '.*')")
    await shows(/^Open connections stay open/)
    expect(await api('GET', 'permissions/%2F/amy')).toMatchObject({ write: '^amy' })
    await tour.agree('Set permissions')
    await closed()
    expect(await api('GET', 'permissions/%2F/amy')).toMatchObject({ write: '.*' })
  })

  test('the only administrator cannot remove their own tag', async () => {
    await tour.open(['users', 'guest'], 'form=change')
    await tour.form.getByLabel('administrator').uncheck()
    await press('Save user')
    await tour.form.getByText('administrator could sign in').waitFor()
    expect(tour.complaints.splice(0)).toEqual([expect.stringContaining('status of 400')])
    expect(await api('GET', 'users/guest')).toMatchObject({ tags: ['administrator'] })
  })
})
