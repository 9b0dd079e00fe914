/** A new leader of a transactional exchange's queue reads its entries first. Publishes and commits wait meanwhile. */
import { plainToTable } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { bindOf, exchangeDeclare, queueDeclare } from '../../../test-support/test-client.ts'

const PENDING = 'amq.transactions.tx'

function publish(client, id: string, outcome?: string): void {
  const headers = plainToTable({ 'x-transaction-id': id, ...(outcome && { 'x-transaction-outcome': outcome }) })
  client.publish(1, 'key', outcome === undefined ? id : '', { exchange: 'tx', properties: { headers } })
}

/** The queue has moved from a to b with the pending transaction `old`. Until `finishLoading`, b cannot read that entry. */
async function moved(clientNode: string) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const owner = await cluster.open('a')
  await owner.channel(1)
  const table = plainToTable({ 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' })
  await owner.call(1, exchangeDeclare('tx', 'x-transactional', { durable: true, arguments: table }))
  for (const name of ['q', 'checks']) await owner.call(1, queueDeclare(name, { durable: true }))
  await owner.call(1, bindOf('q', 'tx', ''))
  publish(owner, 'old')
  await cluster.pass(1_000)

  const { broker, metadata, messageLog } = cluster.node('b')
  const { uid } = metadata.current.queue('/', PENDING)
  const reads: (() => void)[] = []
  const isInMemory = vi.spyOn(messageLog, 'isInMemory').mockReturnValue(false)
  const fetch = vi.spyOn(messageLog, 'fetch').mockImplementation((_position, done) => void reads.push(done))
  await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
  await cluster.pass(1_000)
  expect(broker.transactions.of(uid).isLoaded).toBe(false)
  isInMemory.mockRestore()
  fetch.mockRestore()

  const client = await cluster.open(clientNode)
  await client.channel(1)
  const finishLoading = async (): Promise<void> => {
    await cluster.pass(500)
    for (const done of reads) done()
    await cluster.pass(1_000)
  }
  const bodies = async (): Promise<string[]> => {
    const { method, body } = await owner.call(1, { kind: 'basic.get', queue: 'q', noAck: true })
    return method.kind === 'basic.get-ok' ? [body.toString(), ...(await bodies())] : []
  }
  return { client, finishLoading, bodies }
}

test.each(['b', 'c'])('publishes without confirms on node %s arrive in order', async (node) => {
  const { client, finishLoading, bodies } = await moved(node)
  publish(client, 'old', 'commit')
  publish(client, 'new')
  publish(client, 'new', 'commit')
  await finishLoading()

  expect(await bodies()).toEqual(['old', 'new'])
})

test.each(['b', 'c'])('a decision on node %s is confirmed, and one for an unknown id is still nacked', async (node) => {
  const { client, finishLoading } = await moved(node)
  await client.call(1, { kind: 'confirm.select', noWait: false })
  publish(client, 'old', 'commit')
  publish(client, 'unknown', 'commit')
  await finishLoading()

  const answers = [(await client.next()).method, (await client.next()).method]
  expect(answers.map(({ kind, deliveryTag }) => `${deliveryTag} ${kind}`).sort()).toEqual([
    '1 basic.ack',
    '2 basic.nack',
  ])
})

test.each(['b', 'c'])('an AMQP transaction on node %s is committed', async (node) => {
  const { client, finishLoading, bodies } = await moved(node)
  await client.call(1, { kind: 'tx.select' })
  publish(client, 'old', 'commit')
  client.send(1, { kind: 'tx.commit' })
  await finishLoading()

  expect((await client.next()).method.kind).toBe('tx.commit-ok')
  expect(await bodies()).toEqual(['old'])
})

test('while its lane is broken, an exchange without replicas treats publishes like a queue without replicas', async () => {
  const cluster = await BrokerCluster.open(['a'])
  const owner = await cluster.open('a')
  await owner.channel(1)
  const table = plainToTable({ 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' })
  await owner.call(1, exchangeDeclare('tx', 'x-transactional', { durable: true, arguments: table }))
  for (const name of ['q', 'checks', 'plain']) await owner.call(1, queueDeclare(name, { durable: true }))
  await owner.call(1, bindOf('q', 'tx', ''))
  await cluster.form(['b'])
  expect(cluster.node('b').metadata.current.queue('/', PENDING)).toMatchObject({ leader: 'a', mirrors: [] })
  const [unconfirmed, toExchange, toQueue] = [await cluster.open('b'), await cluster.open('b'), await cluster.open('b')]
  for (const client of [unconfirmed, toExchange, toQueue]) await client.channel(1)
  for (const client of [toExchange, toQueue]) await client.call(1, { kind: 'confirm.select', noWait: false })
  const publishToBoth = (id: string): void => {
    publish(toExchange, id)
    toQueue.publish(1, 'plain', id)
  }
  const answers = async (client): Promise<string[]> => (await client.all()).map(({ method }) => method.kind)

  cluster.network.port('b').hold('a')
  publishToBoth('in flight')
  publish(unconfirmed, 'waiting')
  await cluster.quiet()
  cluster.network.break('a', 'b')
  await cluster.pass(500)
  publishToBoth('later')
  publish(unconfirmed, 'waiting', 'commit')
  await cluster.pass(500)
  expect(await answers(toExchange)).toEqual(await answers(toQueue))

  cluster.network.connect('a', 'b')
  await cluster.pass(2_000)
  expect(await answers(toExchange)).toEqual(await answers(toQueue))
  const { body } = await owner.call(1, { kind: 'basic.get', queue: 'q', noAck: true })
  expect(body.toString()).toBe('waiting')
})
