// A named stream publisher whose messages the replica of a forced boot lacks.
import { startApiCluster } from '@warren/testkit/http'
import { type LocalNode, queueFacts, until } from '@warren/testkit/nodes'
import { StreamClient, sized, u8 } from '@warren/testkit/streams'
import { expect, onTestFinished, test } from 'vitest'

async function connect(node: LocalNode): Promise<StreamClient> {
  const client = StreamClient.connect(node.port('stream'))
  onTestFinished(() => client.destroy())
  await client.logIn()
  return client
}

async function publish(client: StreamClient, ...ids: number[]): Promise<void> {
  for (const id of ids) await client.publish(0, [[id, sized(Buffer.from(`m${id}`))]])
}

test('republished messages raise the sequence, and are not stored twice when the publisher sends them again', async () => {
  const cluster = await startApiCluster(3, [], ['stream'])
  onTestFinished(() => cluster.close())
  const [one, two, three] = [cluster.node(1), cluster.node(2), cluster.node(3)]
  const lost = await connect(one)
  await lost.request('create', 's', { 'queue-leader-locator': 'client-local' })
  await lost.request('declarePublisher', u8(0), 'p', 's')
  await publish(lost, 1)
  await until(
    'all replicas are in sync',
    async () => (await queueFacts(three, 's', 'sync_set'))?.sync_set?.length === 3,
  )
  await three.kill()
  await publish(lost, 2, 3, 4)
  await Promise.all([one.kill(), two.kill()])

  three.start()
  await until('the node waits', async () => (await three.control('is_booting', [])) !== undefined)
  await three.mustCtl('force_boot')
  await three.ready()
  for (const node of [one, two]) node.start()
  for (const node of [one, two]) await node.ready()
  const sequence = async () => (await cluster.ask(3, '/stream/%2F/s/tracking')).value.writers?.p
  await until('the messages are republished', async () => (await sequence()) === 4)
  const won = await connect(three)
  await won.request('declarePublisher', u8(0), 'p', 's')
  await publish(won, 2, 3, 4, 5)
  await won.subscribe(0, 's', 'first')
  expect(await won.messages(0, 5)).toEqual(['0:m1', '1:m2', '2:m3', '3:m4', '4:m5'])
})
