import { expect, test } from 'vitest'
import { singleNode } from '../../test-support/single-node.ts'
import { StompClient } from '../../test-support/stomp-client.ts'

test('a receipt id may have 1,024 characters', async () => {
  const { client } = await singleNode()
  const receipt = 'r'.repeat(1_024)

  client.send('BEGIN', { transaction: 1, receipt }).send('BEGIN', { transaction: 2, receipt: `${receipt}r` })

  expect(await client.summary()).toEqual([`RECEIPT ${receipt}`, 'ERROR Invalid header'])
})

test('a repeated BEGIN is refused, and leaves the transaction intact', async () => {
  const { client } = await singleNode()
  const transaction = 't'
  client.send('BEGIN', { transaction }).send('SEND', { transaction, destination: 'q', receipt: 'sent' })

  client.send('BEGIN', { transaction }).send('COMMIT', { transaction })

  expect(await client.summary()).toEqual(['ERROR Bad transaction', 'RECEIPT sent'])
})

test('a transaction and its ACK frames are charged until a refused COMMIT', async () => {
  const { client, broker, fill } = await singleNode()
  const share = broker.memory.shares.transaction
  client.send('SUBSCRIBE', { destination: 'q', ack: 'client' })
  const [{ headers }] = await fill('m')

  client.send('BEGIN', { transaction: 't' })
  const emptyBytes = share.bytes
  expect(emptyBytes).toBeGreaterThan(0)

  client.send('ACK', { transaction: 't', id: headers.ack })
  expect(share.bytes).toBeGreaterThan(emptyBytes)

  await client.send('SEND', { transaction: 't' }).frames() // A SEND without a destination fails the transaction.
  expect(await client.send('COMMIT', { transaction: 't' }).frames()).toMatchObject([{ command: 'ERROR' }])
  expect(share.bytes).toBe(0)
})

test("only a connection's first SEND to a queue checks the queue's arguments", async () => {
  const { cluster, client, fill } = await singleNode()
  await fill('m')
  client.send('SEND', { destination: 'other' })
  const send = (sender) => sender.send('SEND', { destination: 'q', 'x-max-length': 5, receipt: 1 }).summary()

  expect(await send(client)).toEqual(['RECEIPT 1'])
  expect(await send(await StompClient.open(cluster))).toEqual(['ERROR precondition_failed 1'])
})

test('a fatal error requeues deliveries and ignores later frames, although the socket stays open', async () => {
  const { client, fill, readyBodies } = await singleNode()
  client.send('SUBSCRIBE', { destination: 'q', ack: 'client' })
  await fill('delivered')
  client.transport.end = () => {}

  client.send('SEND', { destination: 'q', invalid: '\\t' }).send('SEND', { destination: 'q' }, 'late')

  expect(await client.summary()).toEqual(['ERROR Malformed frame'])
  expect(await readyBodies()).toEqual(['delivered'])
})
