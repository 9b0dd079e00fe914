// The waits of MQTT clients. `waits.ts` gives each story a vhost with the name of its kind.
import { connectMqtt, type MqttConnection } from '../clients/mqtt.ts'
import { sleep } from '../machine/virtual-time.ts'
import type { Client, Wait } from '../script.ts'
import { type Note, Session } from './session.ts'
import type { Story } from './story.ts'

const READINGS_TOPIC = 'meters/1/reading'
const STATE_TOPIC = 'meters/1/state'
/** Several times the number of messages that the broker offers to a session in advance. */
const BACKLOG = 40
const HANDLING_MS = 10
/** The readings of a device span the time in which a node with a paused disk is demoted. */
const READINGS = 8
const READING_GAP_MS = 400
/** A healthy simulated cluster delivers the remaining messages in much less time. */
const DRAIN_MS = 2_000

export interface MqttStage {
  readonly wait: Wait
  readonly note: Note
}

/** A device publishes at QoS 1 to two persistent sessions of its own node, whose disk pauses. */
export async function deviceWithWill(stage: MqttStage): Promise<Story> {
  const readings = new Set<string>()
  let hasWill = false
  await prepare(stage, { name: 'archive', isDurable: true }, ({ mqtt }) =>
    mqtt.subscribeAsync(READINGS_TOPIC, { qos: 1 }),
  )
  await prepare(stage, { name: 'billing', isDurable: true }, ({ mqtt, receive }) => {
    receive(({ body }) => readings.add(body))
    return mqtt.subscribeAsync(READINGS_TOPIC, { qos: 1 })
  })
  await prepare(stage, { name: 'monitor' }, ({ mqtt, receive }) => {
    receive(() => {
      hasWill = true
    })
    return mqtt.subscribeAsync(STATE_TOPIC)
  })
  const device = await prepare(stage, { name: 'meter', willTopic: STATE_TOPIC }, async () => {})
  return {
    during: () =>
      device.attempt(async ({ mqtt }) => {
        for (let number = 0; number < READINGS && device.isIntact; number += 1) {
          mqtt.publish(READINGS_TOPIC, String(number), { qos: 1 })
          await sleep(READING_GAP_MS)
        }
      }),
    async after() {
      if (!device.isIntact) return 'disconnected'
      if (hasWill) return 'announced as offline'
      return readings.size === READINGS ? 'complete' : 'missing'
    },
  }
}

/** A persistent session has a backlog of retained messages. Its client returns, and narrows its filter without a gap. */
export async function filterChange(stage: MqttStage): Promise<Story> {
  const service = { name: 'billing', isDurable: true, node: stage.wait.queueNode }
  const before = await prepare(stage, service, ({ mqtt }) => mqtt.subscribeAsync('meters/#', { qos: 1 }))
  await before.close()
  const meter = await prepare(stage, { name: 'meter' }, ({ mqtt }) =>
    Promise.all(
      Array.from({ length: BACKLOG }, (_, number) =>
        mqtt.publishAsync(READINGS_TOPIC, String(number), { qos: 1, retain: true }),
      ),
    ),
  )
  await meter.close()
  return {
    during: async () => {},
    async after() {
      const readings = new Set<string>()
      const session = connect(stage, { ...service, node: stage.wait.node })
      const isChanged = await session.attempt(async ({ mqtt, receive }) => {
        receive(({ body }) => readings.add(body))
        mqtt.handleMessage = (_packet, done) => void setTimeout(done, HANDLING_MS)
        await mqtt.subscribeAsync('meters/+/reading', { qos: 1 })
        await mqtt.unsubscribeAsync('meters/#')
      })
      await sleep(DRAIN_MS)
      void session.close()
      if (!isChanged) return 'refused'
      return readings.size === BACKLOG ? 'complete' : 'missing'
    },
  }
}

interface Role {
  readonly name: string
  readonly isDurable?: boolean
  readonly willTopic?: string
  /** The default is the node of the wait's clients. */
  readonly node?: number
}

function connect({ wait, note }: MqttStage, role: Role): Session<MqttConnection> {
  const { name, isDurable = false, node = wait.node, ...will } = role
  const client: Client & Role = {
    name: `${wait.kind}-${name}`,
    protocol: 'mqtt',
    node,
    user: 'guest',
    isDurable,
    options: { vhost: wait.kind, ...will },
  }
  return new Session(client, connectMqtt, note)
}

async function prepare(
  stage: MqttStage,
  role: Role,
  action: (connection: MqttConnection) => Promise<unknown>,
): Promise<Session<MqttConnection>> {
  const session = connect(stage, role)
  if (await session.attempt(action)) return session
  throw new Error(`the preparation of ${role.name} failed: ${session.error ?? 'disconnected'}`)
}
