/** Compares the charges of MQTT state with the growth of the heap, so this file needs a process of its own. */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

// V8 would otherwise discard the bytecode of the start-up during a measurement.
setFlagsFromString('--no-flush-bytecode')

const RETAIN = { qos: 1, retain: true } as const
const COUNT = 1_000
const SHAPES = [
  ['short', (i: number) => `devices/${i}/set`],
  ['deep and dotted', (i: number) => `${i}`.padEnd(255, '/.')],
] as const

/** Without compiled code, which V8 adds at times that depend on the machine's load. */
function heapBytes(): number {
  setFlagsFromString('--expose-gc')
  runInNewContext('gc')()
  const spaces = getHeapSpaceStatistics().filter(({ space_name }) => !/code|trusted/.test(space_name))
  return spaces.reduce((bytes, { space_used_size }) => bytes + space_used_size, 0)
}

test.each(SHAPES)(
  'the charges cover the heap that %s subscriptions and retained topics take',
  async (_shape, textOf) => {
    const cluster = new BrokerCluster({ isObserved: false }) // The simulator's copy of the bindings would count too.
    await cluster.form(['a'])
    const world = new MqttWorld(cluster, 5, {})
    const node = world.cluster.node('a')
    const { shares } = node.broker.memory
    // The binding of a subscription is charged as a definition.
    const chargedBytes = (share) => share.bytes + node.metadata.current.definitionTotals.bytesOf('/')
    const [clean, persistent] = [await world.subscriber('first'), await world.subscriber('first', 1, PERSISTENT)]
    await world.publish('first', 'x', RETAIN)
    const texts = (prefix: number) => Array.from({ length: COUNT }, (_, i) => textOf(prefix * COUNT + i))
    const subscribe = (client, prefix: number) => () =>
      client.send({ cmd: 'subscribe', messageId: 1, subscriptions: texts(prefix).map((topic) => ({ topic, qos: 1 })) })
    const retain = () =>
      clean.send(...texts(3).map((topic) => ({ cmd: 'publish', topic, payload: 'x', qos: 0, retain: true })))
    // Fills the route caches, which have limits of their own.
    clean.send(...texts(3).map((topic) => ({ cmd: 'publish', topic, payload: 'x', qos: 0 })))
    await world.cluster.quiet()
    for (const [share, act] of [
      [shares.subscription, subscribe(clean, 1)],
      [shares.subscription, subscribe(persistent, 2)],
      [shares.retained, retain],
    ] as const) {
      const [heapBefore, chargedBefore] = [heapBytes(), chargedBytes(share)]
      act()
      await world.cluster.pass(2_000)
      await Promise.all([clean.all(), persistent.all()])
      const [grown, charged] = [heapBytes() - heapBefore, chargedBytes(share) - chargedBefore]
      expect(grown).toBeLessThan(1.25 * charged)
      expect(grown).toBeGreaterThan(charged / 4)
    }
  },
)
