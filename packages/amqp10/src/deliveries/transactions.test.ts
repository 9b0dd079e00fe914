import { expect, test } from 'vitest'
import { attached, declareTransaction, Q, singleNode } from '../../test-support/single-node.ts'
import { described, messageOf } from '../../test-support/test-client.ts'
import { Transactions } from './transactions.ts'

async function withDeliveries(...bodies) {
  const node = await singleNode()
  await node.fill(...bodies)
  const receiver = node.client.receiver(Q)
  node.client.flow(receiver, bodies.length)
  const transaction = await declareTransaction(node.client)
  return { ...node, receiver, transaction, unsettledCount: () => node.sessionFacts().outgoing_unsettled_deliveries }
}

test('only the first frame of a message has to name its transaction', async () => {
  const { client, transaction, readyCount } = await withDeliveries()
  const sender = await attached(client, client.sender(Q))
  const message = messageOf('m')

  client.send(sender, message.subarray(0, 4), { 5: true, 7: transaction.state() })
  client.frame('transfer', [sender], { payload: message.subarray(4) })
  expect(await client.events()).toEqual(['provisionally accepted 1'])
  expect(await readyCount()).toBe(0)

  transaction.commit()
  expect(await client.events()).toEqual(['accepted 2'])
  expect(await readyCount()).toBe(1)
})

test('a commit settles its own deliveries, and a later outcome takes effect at once', async () => {
  const { client, transaction, unsettledCount, readyCount } = await withDeliveries('1', '2')
  client.dispose(0, transaction.state('accepted'), { isSettled: false })

  const discharge = transaction.commit()
  expect(await client.events()).toEqual(['accepted 0', `accepted ${discharge}`])
  expect(unsettledCount()).toBe(1)

  client.dispose(1, 'released')
  expect(await readyCount()).toBe(1)
})

test.each([
  ['settled it', ({ client }) => client.dispose(0, null)],
  ['detached its link', ({ client, receiver }) => client.detach(receiver)],
])('a delivery stays in its transaction after the client has %s, until the coordinator ends', async (_, act) => {
  const node = await withDeliveries('m')
  const { client, transaction, readyCount } = node
  client.dispose(0, transaction.state('accepted'), { isSettled: false })

  act(node)
  expect(await readyCount()).toBe(0)

  client.detach(transaction.coordinator)
  expect(await readyCount()).toBe(1)
})

test('RETURNS-3: after 21 rollbacks, a message goes to the back of a quorum queue', async () => {
  const { client, fill } = await singleNode({ queueArguments: { 'x-queue-type': 'quorum' } })
  await fill('broken', 'good')
  const receiver = client.receiver(Q)
  const received = []
  for (let id = 0; id < 22; id += 1) {
    const transaction = await declareTransaction(client)
    client.flow(receiver, 1)
    received.push((await client.events()).join().includes('good'))
    client.dispose(id, transaction.state('accepted'))
    transaction.rollBack()
    await client.events()
  }
  expect(received.indexOf(true)).toBe(21)
})

test.each(['commit', 'rollBack'])('the id of a transaction is unknown after %s', async (discharge) => {
  const { client, transaction } = await withDeliveries('m')
  transaction[discharge]()
  const sender = await attached(client, client.sender(Q))

  transaction.rollBack()
  client.send(sender, 'late', { 7: transaction.state() })
  client.dispose(0, transaction.state('accepted'))

  expect(await client.events()).toEqual([
    'rejected amqp:transaction:unknown-id 2',
    'provisionally rejected amqp:transaction:unknown-id 3',
    'ended amqp:transaction:unknown-id',
  ])
})

test.each([
  ['another request', { value: 'text' }, {}, 'rejected amqp:decode-error 1'],
  ['a global id', { value: described('declare', ['xid']) }, {}, 'rejected amqp:not-implemented 1'],
  ['a short id', { value: described('discharge', [Buffer.of(1)]) }, {}, 'rejected amqp:transaction:unknown-id 1'],
  ['a settled declare', { value: described('declare') }, { 4: true }, 'detached amqp:illegal-state'],
  ['a large request', { value: 'x'.repeat(131_072) }, {}, 'rejected amqp:resource-limit-exceeded 1'],
])('a coordinator refuses %s', async (_, message, more, event) => {
  const { client, transaction } = await withDeliveries()

  client.send(transaction.coordinator, message, more)

  expect(await client.events()).toEqual([event])
})

test('a session may have 64 open transactions', async () => {
  const { client, transaction } = await withDeliveries() // This declares the first transaction.

  for (let count = 0; count < 64; count += 1) client.send(transaction.coordinator, { value: described('declare') })

  expect((await client.events()).slice(-2)).toEqual(['declared 63', 'rejected amqp:resource-limit-exceeded 64'])
})

test('the end of a session releases the messages of its open transactions', async () => {
  const { client, transaction, broker } = await withDeliveries()
  client.send(client.sender(Q), 'm', { 7: transaction.state() })
  await client.read()
  expect(broker.memory.shares.transaction.bytes).toBeGreaterThan(0)

  client.frame('end', [])
  await client.read()

  expect(broker.memory.shares.transaction.bytes).toBe(0)
})

test.each([
  ["a sender's role", [[false, 1, null, true, described('accepted')]], 3],
  ['neither outcome nor settlement', [[true, 1, null, false]], 3],
  ['a settlement without an outcome', [[true, 1, null, true]], 2],
  [
    'a repeated id',
    [
      [true, 1, null, true],
      [true, 1, null, true],
    ],
    2,
  ],
  [
    'a range around a settled id',
    [
      [true, 1, null, true],
      [true, 0, 9, true],
      [true, 0, 9, true],
    ],
    0,
  ],
])('outside the transaction, dispositions with %s settle only what they name', async (_, dispositions, left) => {
  const { client, unsettledCount, readyCount } = await withDeliveries('1', '2', '3')

  for (const fields of dispositions) client.frame('disposition', fields)

  expect(await client.events()).toEqual([])
  expect(unsettledCount()).toBe(left)
  expect(await readyCount()).toBe(3 - left)
})

test('a transaction that stays open while the ids wrap around keeps its id', () => {
  const ids = [1, 2, 1, 2, 3]
  const transactions = new Transactions({ createTransaction: () => ({}) }, {}, () => ids.shift())

  expect([1, 2, 3].map(() => transactions.declare())).toEqual([1, 2, 3])
})
