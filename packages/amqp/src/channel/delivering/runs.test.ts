import type { Method } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { closeText, consumeOf, methodFrame, type Received } from '../../../test-support/test-client.ts'

const ack = (deliveryTag: number, multiple = false): Method => ({ kind: 'basic.ack', deliveryTag, multiple })
const qos = (prefetchCount: number): Method => ({ kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false })
const framesOf = (methods: Method[], channel = 1) => Buffer.concat(methods.map((each) => methodFrame(channel, each)))
const bodiesOf = (received: readonly Received[]) =>
  received.filter(({ method }) => method.kind === 'basic.deliver').map(({ body }) => String(body))

/** The queues `q` and `r` each have the messages 1 to `count`, such as `q1`. */
async function open(count: number) {
  const cluster = await BrokerCluster.open(['a'])
  const client = await cluster.open()
  await client.channel(1)
  for (const queue of ['q', 'r']) {
    await client.declareQueue(1, queue)
    for (let number = 1; number <= count; number += 1) client.publish(1, queue, `${queue}${number}`)
  }
  await client.all()

  const { broker } = cluster.node('a')
  const runs = { publish: [] as number[], deliver: [] as number[], settle: [] as number[] }
  broker.turn.scheduler.onRun = (kind, length) => runs[kind].push(length)
  return {
    broker,
    client,
    runs,
    /** Closes the connection, and returns the messages that the queues still have. */
    async remaining(): Promise<string[]> {
      client.vanish()
      const other = await cluster.open()
      await other.channel(1)
      other.send(1, consumeOf('q', 'q'), consumeOf('r', 'r'))
      return bodiesOf(await other.all()).sort()
    },
  }
}

/** The deliveries 1 to 4 are from `q`, and 5 to 8 from `r`. */
async function openConsuming() {
  const opened = await open(4)
  for (const queue of ['q', 'r']) {
    opened.client.send(1, consumeOf(queue, queue))
    await opened.client.all()
  }
  return opened
}

describe('runs of acknowledgements (ACKRUN-1)', () => {
  const nack: Method = { kind: 'basic.nack', deliveryTag: 2, multiple: false, requeue: true }
  const R = ['r1', 'r2', 'r3', 'r4']

  test.each([
    ['consecutive tags are one run', [ack(1), ack(2), ack(3)], [3], ['q4', ...R]],
    ['a skipped tag stays unacknowledged', [ack(1), ack(2), ack(4)], [2, 1], ['q3', ...R]],
    ['descending tags are no run', [ack(2), ack(1)], [1, 1], ['q3', 'q4', ...R]],
    ['a run ends with its queue', [ack(3), ack(4), ack(5), ack(6)], [2, 2], ['q1', 'q2', 'r3', 'r4']],
    ['a nack of the next tag is no acknowledgement', [ack(1), nack, ack(3)], [1, 1, 1], ['q2', 'q4', ...R]],
    ['a multiple ack of the next tag includes earlier ones', [ack(3), ack(4, true)], [1, 2, 1], R],
    ['a multiple ack ends at its tag', [ack(6, true)], [4, 2], ['r3', 'r4']],
  ])('%s', async (_, methods, lengths, left) => {
    const { client, runs, remaining } = await openConsuming()
    client.bytes(framesOf(methods))
    await client.all()

    expect(runs.settle).toEqual(lengths)
    expect(await remaining()).toEqual(left)
  })

  test('a tag that is already acknowledged closes the channel, and only the earlier tags take effect', async () => {
    const { client, remaining } = await openConsuming()
    client.send(1, ack(3))
    client.bytes(framesOf([ack(1), ack(2), ack(3), ack(4)]))

    expect(closeText(await client.next())).toMatch('unknown delivery tag 3')
    expect(await remaining()).toEqual(['q4', ...R])
  })

  test('the tag of a delivery without acknowledgement does not stand for the next unacknowledged one', async () => {
    const { client, remaining } = await open(2)
    const get = (queue: string, noAck: boolean) => client.call(1, { kind: 'basic.get', queue, noAck })
    await get('q', false)
    await get('r', true)
    await get('q', false)
    client.bytes(framesOf([ack(1), ack(2)]))

    expect(closeText(await client.next())).toMatch('unknown delivery tag 2')
    expect(await remaining()).toEqual(['q2', 'r2'])
  })

  test("another channel's acknowledgement is not part of the run", async () => {
    const { client, remaining } = await openConsuming()
    await client.channel(2)
    client.bytes(Buffer.concat([framesOf([ack(1)]), framesOf([ack(2)], 2)]))

    expect(closeText(await client.next())).toMatch('unknown delivery tag 2')
    expect(await remaining()).toEqual(['q2', 'q3', 'q4', ...R])
  })

  test('a frame that the read cuts off counts only once it is complete', async () => {
    const { broker, client } = await openConsuming()
    const frames = framesOf([ack(1), ack(2), ack(3), ack(4)])
    const cut = (frames.length / 4) * 3 - 1
    client.connection.receive(frames, cut)
    expect(broker.listChannels()).toMatchObject([{ acknowledged: 2 }])

    client.bytes(frames.subarray(cut))
    expect(broker.listChannels()).toMatchObject([{ acknowledged: 4 }])
  })

  test('a transaction holds back every acknowledgement of a run until its commit', async () => {
    const { broker, client, remaining } = await openConsuming()
    await client.call(1, { kind: 'tx.select' })
    client.bytes(framesOf([ack(1), ack(2), ack(3)]))
    expect(broker.listChannels()).toMatchObject([{ acknowledged: 0 }])

    await client.call(1, { kind: 'tx.commit' })
    expect(await remaining()).toEqual(['q4', ...R])
  })

  test('an unknown tag behind a valid one still waits for blocked publishes (ALARM-2)', async () => {
    const { broker, client } = await openConsuming()
    await client.call(1, { kind: 'confirm.select', noWait: false })
    broker.setAlarm('disk', true)
    client.publish(1, 'q', 'blocked')
    client.bytes(framesOf([ack(7), ack(8), ack(9)]))

    expect(await client.kinds()).toEqual(['connection.blocked'])
    expect(broker.listChannels()).toMatchObject([{ acknowledged: 2 }])
  })

  test('a run returns the prefetch credit of each of its messages', async () => {
    const { client } = await open(9)
    client.send(1, qos(4), consumeOf('q', 'q'))
    await client.all()
    client.bytes(framesOf([ack(1), ack(2), ack(3)]))

    expect(bodiesOf(await client.all())).toEqual(['q5', 'q6', 'q7'])
  })
})

test.each([
  [128, [128, 22]],
  [1, Array(150).fill(1)],
])('with a limit of %i, deliveries and acknowledgements form runs up to that length', async (max, lengths) => {
  const { broker, client, runs } = await open(150)
  Object.assign(broker.turn.scheduler, { runLengthMax: max, sliceUnits: 100_000 })
  client.send(1, consumeOf('q', 'q'))
  await client.all()
  client.send(1, ack(150, true))
  await client.all()

  expect(runs.deliver).toEqual(lengths)
  expect(runs.settle).toEqual(lengths)
  expect(broker.listChannels()).toMatchObject([{ acknowledged: 150 }])
})
