// Both sites have the same shovels, which consume from a third broker. Only the primary site may run them.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startCluster } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'

const QUEUES = ['static', 'dynamic']

function configWithShovel(sourceUri) {
  const folder = mkdtempSync(join(tmpdir(), 'warren-shovels-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'rabbitmq.conf'), '')
  writeFileSync(
    join(folder, 'advanced.config'),
    `[{rabbitmq_shovel, [{shovels, [{static, [
      {source, [{uris, ["${sourceUri}"]}, {queue, <<"static">>}]},
      {destination, [{uris, ["amqp://"]}]}
    ]}]}]}].`,
  )
  return join(folder, 'rabbitmq.conf')
}

test('a standby node runs no shovel, and takes the shovels over in a switchover', async () => {
  const source = await startCluster(1, { joined: false })
  onTestFinished(() => source.close())
  const { uri } = source.node(1)
  const connection = await connect(uri)
  onTestFinished(() => connection.close())
  const channel = await connection.createConfirmChannel()
  for (const queue of QUEUES) await channel.assertQueue(queue, { durable: true })

  const siteOf = (number) => (number === 1 ? 'east' : 'west')
  const cluster = await startCluster(2, { joined: false, siteOf, flags: ['--config', configWithShovel(uri)] })
  onTestFinished(() => cluster.close())
  const [east, west] = cluster.nodes
  await west.mustCtl('join_cluster', `${east.name}:${east.options.clusterPort}`)
  const setup = await connect(east.uri)
  await (await setup.createChannel()).assertQueue('static', { durable: true })
  await setup.close()
  const definition = { 'src-uri': uri, 'src-queue': 'dynamic', 'dest-uri': 'amqp://', 'dest-queue': 'dynamic' }
  await west.mustCtl('set_parameter', 'shovel', 'dynamic', JSON.stringify(definition))

  const expectOneShovelEach = async (primary, messages) => {
    const rows = async () => (await primary.list('list_queues', ['name', 'messages'])).rows
    for (const name of QUEUES) {
      channel.sendToQueue(name, Buffer.from('order'), { persistent: true })
      await channel.waitForConfirms()
      await expect.poll(rows, { timeout: 60_000 }).toContainEqual({ name, messages })
    }
    // A message that a shovel has not acknowledged yet would come again after the switchover.
    const sourceRows = async () => (await source.node(1).list('list_queues', ['messages', 'consumers'])).rows
    await expect.poll(sourceRows).toEqual(QUEUES.map(() => ({ messages: 0, consumers: 1 })))
  }

  await expectOneShovelEach(east, 1)
  expect(await west.mustCtl('switchover')).toContain('Site west is now the primary site')
  await expectOneShovelEach(west, 2)
})
