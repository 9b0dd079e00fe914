// The MQTT state that must outlast an upgrade: a session, a retained message, and open QoS 2 exchanges in both directions.
import { connect } from 'node:net'
import { type LocalNode, until } from '@warren/testkit/nodes'
import { generate, parser } from 'mqtt-packet'
import { expect } from 'vitest'

const OPEN = { cmd: 'publish', topic: 'fw/v1.2/open', payload: 'once', qos: 2, messageId: 7 }

/** A client with a persistent session that answers nothing by itself. */
async function device(node: LocalNode, clientId: string) {
  const socket = connect(node.port('mqtt'), node.options.address ?? '127.0.0.1').on('error', () => undefined)
  const received = []
  const packets = parser().on('packet', (packet) => received.push(packet))
  socket.on('data', (data) => packets.parse(data))
  const next = async (...sent) => {
    for (const packet of sent) socket.write(generate(packet))
    await until(`${clientId} receives a packet`, () => received.length > 0, 60_000)
    return received.shift()
  }
  const { sessionPresent } = await next({ cmd: 'connect', clientId, clean: false, keepalive: 0 })
  return { next, sessionPresent, close: () => socket.destroy() }
}

const subscribe = (topic: string) => ({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic, qos: 2 }] })

/** Returns the function that continues all of it on other nodes. */
export async function storeMqttState(node: (number: number) => LocalNode): Promise<() => Promise<void>> {
  const [sleeper, sensor] = [await device(node(1), 'sleeper'), await device(node(2), 'sensor')]
  await sleeper.next(subscribe('fw/v1.2/+'))
  await sensor.next({ ...OPEN, topic: 'state/a.b', payload: 'kept', qos: 1, messageId: 1, retain: true })
  expect(await sensor.next(OPEN)).toMatchObject({ cmd: 'pubrec' })
  const { messageId } = await sleeper.next()
  for (const each of [sleeper, sensor]) each.close()
  return async () => {
    const sensor = await device(node(3), 'sensor')
    expect(await sensor.next({ ...OPEN, dup: true })).toMatchObject({ cmd: 'pubrec' })
    expect(await sensor.next({ cmd: 'pubrel', messageId: 7 })).toMatchObject({ cmd: 'pubcomp' })
    await sensor.next({ ...OPEN, payload: 'later', qos: 1 })
    const sleeper = await device(node(2), 'sleeper')
    expect([sensor.sessionPresent, sleeper.sessionPresent]).toEqual([true, true])
    expect(await sleeper.next()).toMatchObject({ payload: Buffer.from('once'), messageId, dup: true })
    expect(await sleeper.next()).toMatchObject({ payload: Buffer.from('later') })
    await sensor.next(subscribe('state/+'))
    expect(await sensor.next()).toMatchObject({ topic: 'state/a.b', payload: Buffer.from('kept'), retain: true })
    for (const each of [sleeper, sensor]) each.close()
  }
}
