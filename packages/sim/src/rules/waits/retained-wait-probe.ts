/**
 * MQTT subscriptions wait for their retained messages while a device keeps replacing its state. Some clients are taken over
 * during that wait (SIM-WAIT-2, SIM-WAIT-3).
 */
import { present } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import { DIALECTS, mqttRetain, mqttSubscribe } from '../../clients/dialects.ts'
import { RawClient } from '../../clients/raw-client.ts'
import { deliveryProblems } from './delivery-problems.ts'
import { RECOVERY_MS_MAX, type WaitVhost } from './wait-vhost.ts'

const TOPIC = 'state'
const SUBSCRIBERS = 3
const VALUE_GAP_MS_MAX = 8
const SUBACK = '\x90\x03'

/** Returns the number of second events. */
export async function checkRetainedWait(vhost: WaitVhost): Promise<number> {
  const { world, cluster } = vhost
  // The device publishes before any client has subscribed.
  cluster.choices.choose(vhost.name, 'unroutable', 'takenOver', 'superseded')
  const device = await connect(vhost, 'device')
  const sent: string[] = []
  const publish = (): void => {
    sent.push(`<${sent.length}>`)
    device.send(mqttRetain(TOPIC, present(sent.at(-1))))
  }
  publish()
  await vhost.expect('the store of retained messages exists', () => vhost.queue(MQTT_RETAINED_QUEUE) !== undefined)

  const subscribers: { readonly client: RawClient; readonly firstOwed: number }[] = []
  let takeovers = 0
  for (let number = 0; number < SUBSCRIBERS; number += 1) {
    const predecessor = world.chance(0.3) ? await connect(vhost, `reader-${number}`) : undefined
    predecessor?.send(mqttSubscribe(TOPIC))
    if (predecessor !== undefined) takeovers += 1

    const client = await connect(vhost, `reader-${number}`)
    const untilMs = world.nowMs + RECOVERY_MS_MAX
    client.send(mqttSubscribe(TOPIC))
    // The gaps grow, so that a slow subscription causes few messages.
    for (let gapMsMax = VALUE_GAP_MS_MAX; !client.received.includes(SUBACK); gapMsMax += 1) {
      if (world.nowMs > untilMs) world.fail('SIM-WAIT-2: a SUBSCRIBE gets no response')
      publish()
      await cluster.pass(world.between(0, gapMsMax))
    }
    subscribers.push({ client, firstOwed: sent.length })
    publish()
  }

  await cluster.eventually(RECOVERY_MS_MAX, () =>
    subscribers.flatMap(({ client, firstOwed }) =>
      deliveryProblems(sent, client.received.match(/<\d+>/g) ?? [], (value) => sent.indexOf(value) >= firstOwed),
    ),
  )
  for (const { client } of subscribers) client.destroy()
  device.destroy()
  return SUBSCRIBERS + takeovers
}

async function connect(vhost: WaitVhost, clientId: string): Promise<RawClient> {
  const client = new RawClient(present(vhost.pickNode().application), DIALECTS.mqtt.protocol)
  client.send(Buffer.concat(DIALECTS.mqtt.logIn({ clientId, user: vhost.name, vhost: vhost.name, topic: TOPIC })))
  await vhost.expect(`SIM-WAIT-1: ${clientId} gets CONNACK`, () => client.received !== '')
  return client
}
