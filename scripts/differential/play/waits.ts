// The clients to which a second event happens while they wait. Each story ends with what a later client finds.
import type { Channel, ConfirmChannel } from 'amqplib'
import { type AmqpConnection, connectAmqp } from '../clients/amqp.ts'
import type { VirtualCluster } from '../machine/virtual-cluster.ts'
import { sleep } from '../machine/virtual-time.ts'
import type { Wait } from '../script.ts'
import { deviceWithWill, filterChange, type MqttStage } from './mqtt-stories.ts'
import { type Note, Session } from './session.ts'
import type { Story } from './story.ts'

const MESSAGES = 5
const CONNECTIONS_MAX = 3
/** A healthy simulated cluster answers in a few milliseconds. */
const PATIENCE_MS = 500
/** For the nodes to exchange their totals, and for a returned node to receive what has waited for it. */
const CATCH_UP_MS = 3_000

interface Stage extends MqttStage {
  readonly queue: string
  connect(): Session<AmqpConnection>
  limitConnections(): Promise<void>
}

/** Prepares the story before the disturbance. It has its own vhost, so its limits affect no other client. */
export async function beginWait(wait: Wait, cluster: VirtualCluster, note: Note): Promise<Story> {
  const { kind: name } = wait
  // A node does not read a blocked connection, so only a heartbeat shows that its client has exited.
  const options = { vhost: name, ...(name === 'connectionLimit' && { heartbeat: 2 }) }
  const confirms = name === 'newQueue' && { mode: 'confirmed' }
  const connect = (node = wait.node): Session<AmqpConnection> =>
    new Session({ name, protocol: 'amqp', node, user: 'guest', options, ...confirms }, connectAmqp, note)
  const value = JSON.stringify({ 'max-connections': CONNECTIONS_MAX })
  const limitConnections = (): Promise<void> =>
    cluster.propose('setParameter', { component: 'vhost-limits', vhost: name, name: 'limits', value })

  await cluster.propose('addVhost', { name, description: '', tags: [] })
  await cluster.propose('setPermissions', { user: 'guest', vhost: name, configure: '.*', write: '.*', read: '.*' })
  await (await prepare(connect(wait.queueNode), (channel) => channel.assertQueue(name))).close()
  const story = await STORIES[wait.kind]({ wait, note, queue: name, connect, limitConnections })
  return { ...story, after: () => sleep(CATCH_UP_MS).then(story.after) }
}

const STORIES: Readonly<Record<Wait['kind'], (stage: Stage) => Promise<Story>>> = {
  /** An exclusive consumer with unacknowledged messages closes, and its successor arrives. */
  async consumerLeaves(stage) {
    const consumer = await prepare(stage.connect(), async (channel) => {
      await channel.consume(stage.queue, () => {}, { exclusive: true })
      await publish(channel, stage)
    })
    return { during: () => exit(consumer), after: () => consumeAll(stage) }
  },

  /** A publisher without confirms closes while its messages wait for their queue. */
  async publisherLeaves(stage) {
    const publisher = await prepare(stage.connect())
    return { during: () => runJob(publisher, stage), after: () => consumeAll(stage) }
  },

  /** A publisher without confirms relies on returns. Its second event is the end of the fault in a crash or a timeout. */
  async mandatoryPublish(stage) {
    const returned = new Set<string>()
    const publisher = await prepare(stage.connect(), async (channel) =>
      channel.on('return', ({ content }) => returned.add(String(content))),
    )
    return {
      during: () => publisher.attempt(({ channel }) => publish(channel, stage, true)),
      after: () => consumeAll(stage, returned),
    }
  },

  /** Blocked jobs exit until they could have filled the connection limit. A worker then arrives to drain the queue. */
  async connectionLimit(stage) {
    await runJob(stage.connect(), stage)
    await stage.limitConnections()
    let outcome = 'waiting'
    return {
      async during() {
        for (let job = 0; job < CONNECTIONS_MAX; job += 1) {
          const session = stage.connect()
          // A close that follows a blocked publish later is never read, and the input of a lost connection does not wait.
          await session.attempt(async (connection) => connection.cork())
          await runJob(session, stage)
        }
        await sleep(5 * CATCH_UP_MS)
        outcome = await consumeAll(stage)
      },
      after: async () => outcome,
    }
  },

  /** A client declares a durable queue while its node's disk pauses, and publishes with a confirm. */
  async newQueue(stage) {
    const publisher = await prepare(stage.connect())
    let outcome = 'unanswered'
    return {
      during: () =>
        publisher.attempt(async (connection) => {
          const channel = connection.channel as ConfirmChannel // The story's client asks for confirms.
          const { queue } = await channel.assertQueue(`new-${stage.queue}`)
          channel.sendToQueue(queue, Buffer.from('job'), { persistent: true }, (error) => {
            outcome = error ? 'nacked' : 'confirmed'
          })
        }),
      after: async () => (publisher.isIntact ? outcome : 'failed'),
    }
  },

  deviceWithWill,
  filterChange,
}

async function prepare(
  session: Session<AmqpConnection>,
  action: (channel: Channel) => Promise<unknown> = async () => {},
): Promise<Session<AmqpConnection>> {
  if (await session.attempt(({ channel }) => action(channel))) return session
  throw new Error(`the preparation of a wait failed: ${session.error ?? 'disconnected'}`)
}

function publish(channel: Channel, { queue }: Stage, mandatory = false): Promise<void> {
  for (let index = 0; index < MESSAGES; index += 1)
    channel.sendToQueue(queue, Buffer.from(String(index)), { persistent: true, mandatory })
  return sleep(PATIENCE_MS) // A close would overtake the frames that the channel has buffered.
}

function exit(session: Session<AmqpConnection>): Promise<boolean> {
  return session.attempt((connection) => connection.exitAfter(PATIENCE_MS))
}

async function runJob(session: Session<AmqpConnection>, stage: Stage): Promise<void> {
  if (await session.attempt(({ channel }) => publish(channel, stage))) await exit(session)
}

/** `complete` if an exclusive consumer receives every message that is not in `bodies` yet, else `missing` or `refused`. */
async function consumeAll({ connect, queue }: Stage, bodies = new Set<string>()): Promise<string> {
  const session = connect()
  const options = { exclusive: true, noAck: true }
  const subscribing = session.attempt(({ channel }) =>
    channel.consume(queue, (message) => message && bodies.add(String(message.content)), options),
  )
  const isRefused = (await Promise.race([subscribing, sleep(PATIENCE_MS)])) === false
  await sleep(PATIENCE_MS)
  void session.close()
  if (isRefused) return 'refused'
  return bodies.size === MESSAGES ? 'complete' : 'missing'
}
