/** What must hold when the trouble is over and everybody has acknowledged what came, whatever has happened before. */
import type { Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { QueueError, QueueStatistics } from '../../../broker/src/queue-operations.ts'
import { consumeOf, type TestClient } from '../test-client.ts'
import type { RandomClient } from './random-client.ts'
import { QUEUE, type Scene } from './scene.ts'

/** A publish waits up to 15 s for another leader. */
const DEADLINES_MS = 16_000
const IDLE_ROUNDS = 4
const DRAIN_ROUNDS_MAX = 1_000
/** More than all consumers take together. */
const FILLERS = 100

/** A sentence for each promise that was not kept. */
export async function brokenPromises(scene: Scene, clients: readonly RandomClient[]): Promise<readonly string[]> {
  const { cluster } = scene
  await cluster.pass(DEADLINES_MS)
  await drain(scene, clients)
  const node = scene.pick(scene.running)
  const queue = scene.queueAt(node)
  if (queue.state === 'down') return [] // Only the node that is down was in sync: nobody is served.
  const observer = await cluster.open(node)
  await observer.channel(1)
  const broken = clients.flatMap(unanswered)
  broken.push(...(await wrongPrefetch(scene, clients, observer)))
  await drain(scene, clients)
  broken.push(...(await wrongStatistics(scene, clients, queue)))
  broken.push(...(await lostMessages(scene, observer)))
  return broken
}

/** Until nothing has come for a while. */
async function drain({ cluster }: Scene, clients: readonly RandomClient[]): Promise<void> {
  let idleRounds = 0
  for (let round = 0; round < DRAIN_ROUNDS_MAX && idleRounds < IDLE_ROUNDS; round += 1) {
    const isBusy = clients.filter((client) => client.acknowledgeAll()).length > 0
    idleRounds = isBusy ? 0 : idleRounds + 1
    if (isBusy) await cluster.quiet()
    else await cluster.pass(1_000)
  }
}

function unanswered({ name, channel, isRead, cancelled }: RandomClient): readonly string[] {
  const broken: string[] = []
  const { consumers, unconfirmed, isClosing, isRecovering } = channel
  if (cancelled > 0) broken.push(`${name}: the broker cancelled ${cancelled} consumers`)
  if (isClosing) broken.push(`${name}: channel.close is not answered`)
  if (isRecovering) broken.push(`${name}: basic.recover is not answered`)
  if (!isRead) broken.push(`${name}: the connection is not read`)
  if (unconfirmed.size > 0) broken.push(`${name}: ${unconfirmed.size} publishes are not answered`)
  for (const { tag, state } of consumers.values()) if (state !== 'taken') broken.push(`${name}: ${tag} is ${state}`)
  return broken
}

/** With more in the queue than they want, channels and consumers have exactly as many messages as they may. */
async function wrongPrefetch({ cluster }: Scene, clients: readonly RandomClient[], publisher: TestClient) {
  for (let i = 0; i < FILLERS; i += 1) publisher.publish(1, QUEUE, `filler${i}`)
  await cluster.pass(1_000)
  for (const client of clients) client.read()
  const broken = clients
    .filter(({ channel }) => channel.unacked.length !== channel.capacity)
    .map(({ name, channel }) => `${name}: has ${channel.unacked.length} messages and room for ${channel.capacity}`)
  for (const client of clients) client.liftChannelPrefetch()
  await cluster.pass(1_000)
  for (const client of clients) {
    client.read()
    const { name, channel } = client
    for (const consumer of channel.consumers.values()) {
      const count = channel.unackedBy(consumer)
      if (count !== consumer.prefetch)
        broken.push(`${name}: ${consumer.tag} has ${count} of ${consumer.prefetch} messages`)
    }
  }
  return broken
}

/** The leader knows the consumers that the clients have, and has nothing left that these could take. */
async function wrongStatistics(scene: Scene, clients: readonly RandomClient[], queue: QueueRecord) {
  const answers: Result<QueueStatistics, QueueError>[] = []
  const { broker } = scene.cluster.node(queue.leader)
  broker.queue(queue).statistics((result) => answers.push(result))
  await scene.cluster.quiet()
  const [answer] = answers
  if (answer?.ok !== true) return ['the leader gives no statistics']
  const { messagesReady, messagesUnacknowledged, consumers: known } = answer.value
  const consumers = clients.reduce((sum, { channel }) => sum + channel.consumers.size, 0)
  const broken: string[] = []
  if (known !== consumers) broken.push(`the leader knows ${known} consumers, there are ${consumers}`)
  if (messagesUnacknowledged > 0) broken.push(`${messagesUnacknowledged} messages are left unacknowledged`)
  if (messagesReady > 0 && consumers > 0) broken.push(`${messagesReady} messages are left ready`)
  return broken
}

/** What was confirmed was acknowledged by a consumer, or is in the queue still. */
async function lostMessages({ acknowledged, confirmed }: Scene, consumer: TestClient): Promise<readonly string[]> {
  consumer.send(1, consumeOf(QUEUE, '', { noAck: true }))
  const left = new Set((await consumer.all()).map(({ body }) => body.toString()))
  const lost = [...confirmed].filter((body) => !acknowledged.has(body) && !left.has(body))
  return lost.map((body) => `${body.slice(0, 10)} was confirmed and is lost`)
}
