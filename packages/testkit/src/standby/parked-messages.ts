// Messages of the standby drill that wait for a long time: delayed, retained, and in the session of an offline device.
// Each stage of the drill parks its own, under a label.
import assert from 'node:assert/strict'
import mqtt from 'mqtt'
import { open } from '../clients/index.ts'
import { type LocalNode, until } from '../nodes/index.ts'

const DAY_MS = 86_400_000
const WAIT_MS = 60_000
const EXCHANGE = 'later'

/** Declares the delayed exchange, and a queue and an MQTT session for each label. */
export async function prepareParking(node: LocalNode, labels: readonly string[]): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  await channel.assertExchange(EXCHANGE, 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } })
  for (const label of labels) {
    await channel.assertQueue(`due-${label}`)
    await channel.bindQueue(`due-${label}`, EXCHANGE, label)

    const device = await mqtt.connectAsync(mqttUrl(node), sessionOf(label))
    await device.subscribeAsync(`commands/${label}`, { qos: 1 })
    await device.endAsync()
  }
  await connection.close()
}

/** Resolves once all three messages are confirmed. */
export async function parkMessages(node: LocalNode, label: string): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  const headers = { label, 'x-deliver-at': Date.now() + DAY_MS }
  channel.publish(EXCHANGE, label, Buffer.from(label), { persistent: true, headers })
  await channel.waitForConfirms()
  await connection.close()

  const publisher = await mqtt.connectAsync(mqttUrl(node), { reconnectPeriod: 0 })
  await publisher.publishAsync(`commands/${label}`, label, { qos: 1 })
  await publisher.publishAsync(`tariff/${label}`, label, { qos: 1, retain: true })
  await publisher.endAsync()
}

/** Fails unless all three messages are delivered. */
export async function takeParkedMessages(node: LocalNode, label: string): Promise<void> {
  const topics = new Set<string>()
  const device = mqtt.connect(mqttUrl(node), sessionOf(label))
  device.on('message', (topic, payload) => payload.toString() === label && topics.add(topic))
  try {
    await until(`the session '${label}' has its message`, () => topics.has(`commands/${label}`), WAIT_MS)
    await device.subscribeAsync(`tariff/${label}`, { qos: 1 })
    await until(`the retained message '${label}' is delivered`, () => topics.has(`tariff/${label}`), WAIT_MS)
  } finally {
    await device.endAsync()
  }

  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  const dueCount = async (): Promise<number> => (await channel.checkQueue(`due-${label}`)).messageCount
  assert.equal(await dueCount(), 0, `the delayed message '${label}' still waits`)
  const selection = ['--header', `label=${label}`, '--wait']
  await node.mustCtl('move_messages', `amq.delayed.${EXCHANGE}`, '--to-exchange', EXCHANGE, ...selection)
  await until(`the delayed message '${label}' is routed`, async () => (await dueCount()) > 0, WAIT_MS)
  await connection.close()
}

function mqttUrl({ options }: LocalNode): string {
  return `mqtt://${options.address}`
}

function sessionOf(label: string): mqtt.IClientOptions {
  return { clientId: `meter-${label}`, clean: false, reconnectPeriod: 0 }
}
