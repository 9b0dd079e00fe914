// Features of RabbitMQ 3.11 to 4.2 that span nodes and entry points.

import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ApiCluster
beforeAll(async () => {
  cluster = await startApiCluster(2)
})
afterAll(() => cluster.close())

test('a protected vhost cannot be deleted through any node or entry point', async () => {
  await cluster.ask(1, '/vhosts/shop', 'PUT', {})
  expect((await cluster.ask(1, '/vhosts/shop/deletion/protection', 'POST')).status).toBe(204)
  expect((await cluster.ask(2, '/vhosts/shop')).value).toMatchObject({ protected_from_deletion: true })
  expect((await cluster.ask(2, '/vhosts/shop', 'DELETE')).status).toBe(412)
  expect(await cluster.node(2).ctl('delete_vhost', 'shop')).toMatchObject({
    exitCode: 65,
    stderr: expect.stringContaining('protected from deletion'),
  })
  await cluster.node(2).mustCtl('disable_vhost_deletion_protection', 'shop')
  expect((await cluster.ask(1, '/vhosts/shop', 'DELETE')).status).toBe(204)
})

test('x-local-random routes to a queue on the node of the publisher', async () => {
  const connections = await Promise.all([1, 2].map((number) => connect(cluster.node(number).uri)))
  const channels = await Promise.all(connections.map((connection) => connection.createConfirmChannel()))
  for (const [index, channel] of channels.entries()) {
    await channel.assertExchange('local', 'x-local-random')
    await channel.assertQueue(`on-${index}`)
    await channel.bindQueue(`on-${index}`, 'local', '')
  }
  for (const [index, channel] of channels.entries()) {
    for (let sent = 0; sent < 10 * (index + 1); sent += 1) channel.publish('local', 'any', Buffer.from('m'))
    await channel.waitForConfirms()
    expect((await channel.checkQueue(`on-${index}`)).messageCount).toBe(10 * (index + 1))
  }
  await Promise.all(connections.map((connection) => connection.close()))
})
