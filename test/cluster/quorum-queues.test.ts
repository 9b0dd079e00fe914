// Queues of type quorum on three nodes: any one of them may be killed.

import { ConfirmedLoad, drain, open } from '@warren/testkit/clients'
import { type LocalNode, type ProcessCluster, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const QUEUE = 'orders'
let cluster: ProcessCluster

beforeAll(async () => {
  cluster = await startCluster(3, { joined: true })
})
afterAll(() => cluster.close())

/** As `ctl quorum_status` has it. */
async function states(via: LocalNode): Promise<unknown> {
  const replicas = JSON.parse(await via.mustCtl('quorum_status', QUEUE, '--formatter', 'json', '--quiet')) as object[]
  return replicas.map((replica) => [Reflect.get(replica, 'Node Name'), Reflect.get(replica, 'Raft State')])
}

/** What a queue gets that is bound to the exchange only now. */
async function newsFrom(node: LocalNode): Promise<readonly string[]> {
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  const { queue } = await channel.assertQueue('', { exclusive: true })
  await channel.bindQueue(queue, 'news', '')
  const news: string[] = []
  await channel.consume(queue, (message) => news.push(String(message?.content)), { noAck: true })
  await until('the last messages are there', () => news.length >= 2)
  await connection.close()
  return news
}

async function isInSync(via: LocalNode, count: number): Promise<boolean> {
  const facts = await queueFacts(via, QUEUE, 'sync_set')
  return (facts?.sync_set as readonly string[] | undefined)?.length === count
}

test('a quorum queue goes on while two of its three nodes run, whichever dies', async () => {
  const nodes = [cluster.node(1), cluster.node(2), cluster.node(3)] as const
  const [one, two, three] = nodes
  const connection = await open(two.uri)
  const channel = await connection.createChannel()
  await channel.assertQueue(QUEUE, { durable: true, arguments: { 'x-queue-type': 'quorum' } })
  await channel.assertExchange('news', 'x-recent-history', { arguments: { 'x-recent-history-length': 2 } })
  const confirming = await connection.createConfirmChannel()
  for (const text of ['1', '2', '3']) confirming.publish('news', '', Buffer.from(text))
  await confirming.waitForConfirms()
  await connection.close()
  const names = [two.name, one.name, three.name]
  expect(await queueFacts(one, QUEUE, 'type', 'leader', 'members', 'online')).toMatchObject({
    type: 'quorum',
    leader: two.name,
    members: names,
    online: names,
  })
  await three.mustCtl('delete_member', QUEUE, three.name)
  expect(await states(three)).toEqual([
    [two.name, 'leader'],
    [one.name, 'follower'],
  ])
  expect(await one.mustCtl('grow', three.name, 'even', '--quiet')).toContain(`/\t${QUEUE}\t3\tok`)
  await until('the new member is in sync', () => isInSync(one, 3))
  const load = new ConfirmedLoad(QUEUE)
  for (const [victim, survivor] of [
    [two, one],
    [three, two],
  ] as const) {
    await load.start(survivor.uri)
    await load.flows()
    await victim.kill()
    await load.flows()
    await load.stop()
    expect((await queueFacts(survivor, QUEUE, 'online'))?.online).toHaveLength(2)
    victim.start()
    await victim.ready()
    await until('all three are in sync', () => isInSync(one, 3))
  }
  const leader = (await queueFacts(one, QUEUE, 'leader'))?.leader
  const [survivor = one] = nodes.filter(({ name }) => name !== leader)
  await nodes.find(({ name }) => name === leader)?.kill()
  expect(await newsFrom(survivor)).toEqual(['2', '3'])
  const { numbers } = await drain(survivor.uri, QUEUE, 0)
  const held = new Set(numbers)
  expect([...load.confirmed].filter((number) => !held.has(number))).toEqual([])
})
