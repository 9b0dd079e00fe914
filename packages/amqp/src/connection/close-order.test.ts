/** An orderly close on node a, while records for the queue `q` on node c are still in transit. */
import { describe, expect, test } from 'vitest'
import { eventsOf, openStalling, passSlowly } from '../../test-support/stalling-cluster.ts'
import { bindOf, consumeOf, exchangeDeclare, methodFrame, publishFrames } from '../../test-support/test-client.ts'

const REPLY = { replyCode: 200, replyText: '', classId: 0, methodId: 0 }
const GET = { kind: 'basic.get', queue: 'q', noAck: false } as const
const STREAM = { table: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 } }
const ROW = publishFrames(1, 'q', Buffer.alloc(60_000))

async function open(facts = {}) {
  const opened = await openStalling(facts)
  return { ...opened, job: await opened.client('a'), lanes: opened.cluster.node('a').lanes }
}

describe.each([
  ['channel.close', 1],
  ['connection.close', 0],
] as const)('%s', (kind, channel) => {
  const close = { kind, ...REPLY }
  const answer = [`${kind}-ok`]

  test.each([
    ['a classic queue', {}],
    ['a mirrored queue', { mirrors: ['b'] }],
    ['a stream', STREAM],
  ])('is answered when the publishes have reached %s (CLOSE-1)', async (_, facts) => {
    const { job, lanes } = await open(facts)
    lanes.hold('c')
    job.publish(1, 'q', 'row')
    job.send(channel, close)
    expect(await eventsOf(job)).toEqual([])

    lanes.release('c')
    expect(await eventsOf(job)).toEqual(answer)
  })

  test('waits for a publish that was routed by its headers', async () => {
    const { job, lanes } = await open()
    await job.call(1, exchangeDeclare('by-headers', 'headers'))
    await job.call(1, bindOf('q', 'by-headers', ''))
    lanes.hold('c')
    job.publish(1, '', 'row', { exchange: 'by-headers', properties: { headers: [] } })
    job.send(channel, close)
    expect(await eventsOf(job)).toEqual([])
  })

  test('is answered when the requeue has reached the queue', async () => {
    const { job, lanes, publish, client } = await open()
    await publish('task')
    await job.call(1, GET)
    lanes.hold('c')
    job.send(channel, close)
    expect(await eventsOf(job)).toEqual([])

    lanes.release('c')
    expect(await eventsOf(job)).toEqual(answer)
    expect(`${(await (await client('c')).call(1, GET)).body}`).toBe('task')
  })

  test('waits for the acknowledgement of a cancelled consumer', async () => {
    const { job, lanes, publish } = await open()
    await job.call(1, consumeOf('q', 't'))
    await publish('task')
    expect(await eventsOf(job)).toEqual(['task'])
    await job.call(1, { kind: 'basic.cancel', consumerTag: 't', noWait: false })
    lanes.hold('c')
    job.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
    job.send(channel, close)
    expect(await eventsOf(job)).toEqual([])
  })

  test('does not wait for a node that the client has not used (CLOSE-2)', async () => {
    const { job, lanes, client } = await open()
    lanes.hold('c')
    ;(await client('a')).publish(1, 'q', 'of another client')
    job.send(channel, close)
    expect(await eventsOf(job)).toEqual(answer)
  })

  test('is answered after five seconds if the node stalls, and discards nothing (BARRIER-2)', async () => {
    const { cluster, job, lanes, consumer } = await open()
    lanes.hold('c')
    job.publish(1, 'q', 'row')
    job.send(channel, close)
    await passSlowly(cluster, 4_900)
    expect(await eventsOf(job)).toEqual([])
    await passSlowly(cluster, 200)
    expect(await eventsOf(job)).toEqual(answer)

    lanes.release('c')
    expect(await eventsOf(await consumer('c'))).toEqual(['row'])
  })

  test('is answered when the lane breaks', async () => {
    const { cluster, job, lanes } = await open()
    lanes.hold('c')
    job.publish(1, 'q', 'row')
    job.send(channel, close)
    await cluster.quiet()
    cluster.network.break('a', 'c')
    expect(await eventsOf(job)).toEqual(answer)
  })
})

test('connection.close waits for the publishes of a channel that an error has closed', async () => {
  const { job, lanes } = await open()
  lanes.hold('c')
  job.publish(1, 'q', 'row')
  await job.refusal(1, { kind: 'basic.ack', deliveryTag: 7, multiple: false })
  job.send(0, { kind: 'connection.close', ...REPLY })
  expect(await eventsOf(job)).toEqual([])
})

test('a channel number that is reused before close-ok opens after it', async () => {
  const { job, lanes, consumer } = await open()
  lanes.hold('c')
  job.publish(1, 'q', 'first')
  job.send(1, { kind: 'channel.close', ...REPLY })
  job.send(1, { kind: 'channel.open' })
  job.publish(1, 'q', 'second')
  job.send(0, { kind: 'connection.close', ...REPLY })
  expect(await eventsOf(job)).toEqual([])

  lanes.release('c')
  expect(await eventsOf(job)).toEqual(['channel.close-ok', 'channel.open-ok', 'connection.close-ok'])
  expect(await eventsOf(await consumer('c'))).toEqual(['first', 'second'])
})

test('a channel number that is reused while its close waits behind a declaration opens after it', async () => {
  const { job, consumer } = await open()
  job.send(1, exchangeDeclare('new', 'direct', { noWait: true }))
  job.publish(1, 'q', 'first')
  job.send(1, { kind: 'channel.close', ...REPLY })
  job.send(1, { kind: 'channel.open' })
  job.publish(1, 'q', 'second')
  job.send(0, { kind: 'connection.close', ...REPLY })

  expect(await eventsOf(job)).toEqual(['channel.close-ok', 'channel.open-ok', 'connection.close-ok'])
  expect(await eventsOf(await consumer('c'))).toEqual(['first', 'second'])
})

test('reusing the number of a channel that fails before its waiting close ends the connection', async () => {
  const { job } = await open()
  job.send(1, exchangeDeclare('new', 'direct', { noWait: true }))
  job.send(1, { ...GET, queue: 'missing' })
  job.send(1, { kind: 'channel.close', ...REPLY })
  job.send(1, { kind: 'channel.open' })

  expect(await eventsOf(job)).toEqual(['channel.close', 'channel.close-ok', 'connection.close'])
})

test('no channel.close-ok follows the connection.close of an error during the wait', async () => {
  const { job, lanes } = await open()
  lanes.hold('c')
  job.publish(1, 'q', 'row')
  job.send(1, { kind: 'channel.close', ...REPLY })
  job.send(2, GET) // The channel is not open.
  expect(await eventsOf(job)).toEqual(['connection.close'])

  lanes.release('c')
  expect(await eventsOf(job)).toEqual([])
})

test('channel.close waits for the leader to which the queue has moved', async () => {
  const { cluster, job, lanes } = await open({ mirrors: ['b'] })
  job.publish(1, 'q', 'first')
  await cluster.pass(1000)
  const { uid } = cluster.node('a').metadata.current.queue('/', 'q')
  await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
  await cluster.pass(1000)
  expect(cluster.node('a').metadata.current.queue('/', 'q').leader).toBe('b')

  lanes.hold('b')
  job.publish(1, 'q', 'second')
  job.send(1, { kind: 'channel.close', ...REPLY })
  expect(await eventsOf(job)).toEqual([])

  lanes.release('b')
  expect(await eventsOf(job)).toEqual(['channel.close-ok'])
})

test.each([
  ['that a resend buffer holds back for a congested lane', { mirrors: ['b'] }],
  ['in the open batch of a stream', STREAM],
])('the answer follows the publishes %s (BARRIER-1)', async (_, facts) => {
  const { cluster, job, client } = await open(facts)
  const local = await client('c')
  await local.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 100, global: false })
  await local.call(1, consumeOf('q', 't'))
  const write = job.transport.write.bind(job.transport)
  job.transport.write = (buffer, done) => {
    write(buffer, done)
    cluster.node('a').lanes.hold('c') // No record that follows the answer arrives.
  }
  cluster.network.windowBytes = 100_000

  job.publish(1, 'q', Buffer.alloc(10))
  await cluster.quiet()
  job.bytes(Buffer.concat([...Array(30).fill(ROW), methodFrame(1, { kind: 'channel.close', ...REPLY })]))
  expect(await eventsOf(job)).toEqual(['channel.close-ok'])
  expect(await eventsOf(local)).toHaveLength(31)
})
