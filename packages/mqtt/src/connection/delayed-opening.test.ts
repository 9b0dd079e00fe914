/** A connection whose session waits for the backlog of an earlier one (MQTTCONN-7, WILL-8). */
import { describe, expect, test, vi } from 'vitest'
import { limitRate } from '../../../amqp/test-support/limit-rate.ts'
import { MqttWorld } from '../../test-support/test-client.ts'

const BACKLOG = Array.from({ length: 10 }, () => ({ cmd: 'publish', topic: 'other', payload: 'reading', qos: 0 }))
const BACKLOG_MS = 15_000
const DISCONNECT = { cmd: 'disconnect' }
const PINGREQ = { cmd: 'pingreq' }
const loginWith = (payload: string) => ({ clientId: 'gateway', will: { topic: 't', payload, qos: 0 } })

/** The earlier connection is on node a. */
async function start(node: string, end = DISCONNECT, login = {}) {
  const world = await MqttWorld.open(5, {}, ['a', 'b', 'c'])
  const { cluster } = world
  const subscriber = await world.subscriber('t', 1, { node: 'b' })
  const first = await world.connect(loginWith('first will'))
  await limitRate(cluster)
  first.send(...BACKLOG, end)

  const connect = vi.spyOn(cluster.node(node).broker, 'connect')
  const second = world.attempt({ ...loginWith('second will'), node, keepalive: 1, ...login })
  await cluster.quiet()
  await cluster.pass(400)
  expect(await second.all()).toMatchObject([{ cmd: 'connack', code: 0 }])
  expect(first.isClosed, 'the backlog has ended').toBe(false)
  return { world, cluster, subscriber, second, sink: connect.mock.lastCall[2] }
}

const WITH_WILL = { ...DISCONNECT, reasonCode: 4 }

test.each([
  ['both connections', 'a', WITH_WILL, {}, ['t first will', 't second will']],
  ['both connections, the second without a will,', 'a', WITH_WILL, { will: undefined }, ['t first will']],
  ['the waiting connection', 'c', WITH_WILL, {}, ['t second will', 't first will']],
  ['the successor of an orderly close', 'c', DISCONNECT, {}, ['t second will']],
])('a failure of the node of %s loses no will (WILL-8)', async (_, node, end, login, wills) => {
  const { cluster, subscriber } = await start(node, end, login)

  await cluster.restart(node, true)
  await cluster.pass(BACKLOG_MS)

  expect(await subscriber.messages()).toEqual(wills)
})

test('a node failure after the takeover publishes no will that DISCONNECT has discarded', async () => {
  const { cluster, subscriber } = await start('a', DISCONNECT, { keepalive: 0 })
  await cluster.pass(BACKLOG_MS)

  await cluster.restart('a', true)
  await cluster.pass(BACKLOG_MS)

  expect(await subscriber.messages()).toEqual(['t second will'])
})

describe.each(['a', 'c'])('a waiting connection on node %s', (node) => {
  test('gets one PINGRESP for each PINGREQ, at once', async () => {
    const { cluster, subscriber, second } = await start(node)
    second.publish('t', 'next')

    for (let ms = 0; ms < BACKLOG_MS; ms += 1_000) {
      second.bytes([0xc0])
      second.bytes([0])
      await cluster.pass(1_000)
      if (ms < 3_000) expect(await second.all()).toMatchObject([{ cmd: 'pingresp' }])
    }

    expect(await second.all()).toHaveLength(BACKLOG_MS / 1_000 - 3)
    expect(await subscriber.messages()).toEqual(['t next'])
  })

  test('is read only up to a limit', async () => {
    const { cluster, second } = await start(node)
    expect(second.transport.isPaused).toBe(false)

    second.send({ cmd: 'publish', topic: 'other', payload: Buffer.alloc(70_000), qos: 0 }, PINGREQ)
    await cluster.pass(100)

    expect(second.transport.isPaused).toBe(true)
  })

  test.each([
    ['its socket closes', ({ second }) => second.vanish()],
    ['an operator closes it', ({ sink }) => sink.forceClose('maintenance')],
    ['it is taken over', ({ world }) => world.attempt(loginWith('third will'))],
  ])('has its will published if %s', async (_, end) => {
    const scene = await start(node)

    await end(scene)
    await scene.cluster.pass(BACKLOG_MS)

    expect(await scene.subscriber.messages()).toEqual(['t second will'])
  })

  test('does not cancel the will of the earlier connection, and discards its own with DISCONNECT', async () => {
    const { cluster, subscriber, second } = await start(node, WITH_WILL)

    second.publish('t', 'next')
    second.send(DISCONNECT)
    await cluster.pass(BACKLOG_MS)

    expect(await subscriber.messages()).toEqual(['t first will', 't next'])
  })
})
