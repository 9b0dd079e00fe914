import { describe, expect, test } from 'vitest'
import {
  attached,
  declareTransaction,
  fieldList,
  flowsOf,
  Q,
  singleNode,
  UNATTACHED_HANDLE,
} from '../../test-support/single-node.ts'
import { frameOf } from '../../test-support/test-client.ts'

test('the incoming window is renewed when half is used, also within one message', async () => {
  const { client } = await singleNode()
  const sender = await attached(client, client.sender(Q))
  const [{ window }] = flowsOf(client)
  const frame = frameOf('transfer', fieldList({ 0: sender, 1: 0, 5: true }))

  client.bytes(Buffer.alloc((frame.length * window) / 2, frame))
  await client.read()

  expect(flowsOf(client).slice(1)).toMatchObject([{ nextIncomingId: window / 2, window }])
})

test('deliveries continue when a congested socket has drained', async () => {
  const { client, fill, readyCount } = await singleNode()
  await fill('x'.repeat(1_100_000), 'next')
  client.transport.isStuck = true
  client.flow(client.receiver(Q), 5)
  expect(await readyCount()).toBe(1)

  client.transport.isStuck = false
  client.transport.unstick()

  expect(await client.events()).toContain('message next')
})

test('the rest of a message counts as output while it waits for the window', async () => {
  const { client, fill, broker } = await singleNode({ login: { open: { 2: 50_000 } } })
  const { output } = broker.memory.shares
  await fill('x'.repeat(150_000))
  client.window = 1

  client.flow(client.receiver(Q), 1)
  await client.read()
  expect(output.bytes).toBeGreaterThan(100_000)

  client.window = 10
  client.flow()
  await client.read()
  expect(output.bytes).toBeLessThan(100_000)
})

describe('AMQPCONN-2: during an alarm', () => {
  test('the window opens when the last publisher has detached', async () => {
    const { cluster, client, broker } = await singleNode()
    client.receiver(Q)
    client.sender('/queues/missing')
    const sender = await attached(client, client.sender(Q))
    broker.setAlarm('memory', true)
    await client.read()
    expect(flowsOf(client).at(-1).window).toBe(0)

    client.detach(sender)
    await cluster.pass(1_000)

    expect(await client.events()).toEqual(['detached'])
    expect(flowsOf(client).at(-1).window).toBeGreaterThan(0)
  })

  test('the window closes when the last coordinator has detached', async () => {
    const { cluster, client, broker } = await singleNode()
    client.sender(Q)
    const { coordinator } = await declareTransaction(client)
    broker.setAlarm('memory', true)

    client.detach(coordinator)
    await cluster.pass(1_000)
    await client.read()

    expect(flowsOf(client).at(-1).window).toBe(0)
  })

  test('a session that has failed sends no flow', async () => {
    const { client, broker } = await singleNode()
    await attached(client, client.sender(Q))
    broker.setAlarm('memory', true)
    client.flow(UNATTACHED_HANDLE, 1)
    await client.read()

    broker.setAlarm('memory', false)
    await client.read()

    expect(client.frames.at(-1).name).toBe('end')
  })

  test("a publisher's withheld flow opens the window for the session's consumers", async () => {
    const { client, broker, fill } = await singleNode()
    await fill('m')
    client.window = 0
    client.flow(client.receiver(Q), 1)
    const sender = await attached(client, client.sender(Q))
    broker.setAlarm('memory', true)
    client.send(sender, 'withheld')

    client.window = 1
    client.flow(sender)

    expect(await client.events()).toEqual(['message m'])
  })

  test("a withheld transfer does not take the window of another connection's flow", async () => {
    const { client, admin, broker, sessionFacts } = await singleNode()
    const sender = await attached(client, client.sender(Q))
    broker.setAlarm('memory', true)
    admin.window = 7
    admin.flow()

    client.send(sender, 'withheld')

    expect(sessionFacts().remote_incoming_window).toBe(client.window)
  })

  test('a commit waits for the last frame of a message that began before the alarm', async () => {
    const { client, broker, readyCount } = await singleNode()
    const sender = client.sender(Q)
    const transaction = await declareTransaction(client)
    client.send(sender, 'm', { 5: true, 7: transaction.state() })
    broker.setAlarm('memory', true)

    client.frame('transfer', [sender])
    transaction.commit()
    expect(await client.events()).toEqual([])

    broker.setAlarm('memory', false)
    await client.read()
    expect(await readyCount()).toBe(1)
  })

  test('a client is blocked once its withheld frames have used up the memory for input', async () => {
    const { client, broker, connectionFacts } = await singleNode()
    const sender = await attached(client, client.sender(Q))
    broker.setAlarm('memory', true)
    broker.memory.setLimit('input', 100_000)

    client.send(sender, 'x'.repeat(400_000))

    expect(connectionFacts().state).toBe('blocked')
  })
})
