// The data of a fixture that only a failure leaves on disk.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Channel } from 'amqplib'
import { open } from '../../clients/index.ts'
import { type LocalNode, until } from '../../nodes/index.ts'
import { withChannelOf } from '../fixture-clients.ts'
import { PERSISTENT } from '../stored-queues.ts'
import { STREAM } from './protocol-subjects.ts'
import { bodiesOf, messageFor, numbered, type Recording } from './recording.ts'

interface QueueRow {
  readonly waiting_publishes?: { readonly messages: number }
}

const REJOIN_MS = 90_000
const WAITING_QUEUE = 'awaited'
const TX_SELECT = (90 << 16) | 10
const TX_COMMIT = (90 << 16) | 20

/**
 * Two nodes fill a queue and a stream without the third. The third is forced to start alone, and deletes both. The two
 * then lose against it, and save their messages until a queue and a stream of these names are declared again.
 */
export async function recordSavedMessages(recording: Recording): Promise<void> {
  const [one, two, three] = [recording.node(1), recording.node(2), recording.node(3)]
  const targets = [
    { queue: 'ha.saved', type: 'classic', args: {} } as const,
    ...(recording.has('streams') ? [{ queue: 'saved-stream', type: 'stream', args: STREAM } as const] : []),
  ]
  for (const { queue, args } of targets) {
    await withChannelOf(one, '/', (channel) => channel.assertQueue(queue, { arguments: args }))
    await recording.awaitReplicas(queue, 3)
  }

  await two.kill()
  for (const { queue, type } of targets) {
    const messages = numbered(queue, 10)
    await recording.awaitReplicas(queue, 2)
    await recording.publish(messages)
    recording.manifest.saved.push({ queue, type, bodies: bodiesOf(messages) })
  }
  await Promise.all([one.kill(), three.kill()])

  await two.mustCtl('force_boot', '--data-dir', two.options.folder)
  two.start()
  await two.ready()
  for (const { queue } of targets) {
    const remove = (): Promise<unknown> => withChannelOf(two, '/', (channel) => channel.deleteQueue(queue))
    await until(`${queue} has failed over and is deleted`, async () => (await remove()) !== undefined)
  }
  for (const node of [one, three]) node.start()
  await until(
    'the three nodes are one cluster again',
    async () => {
      const queues = await Promise.all([one, three].map((node) => node.list('list_queues', ['name'])))
      const nodes = (await recording.api('GET', ['nodes'])) as readonly { running: boolean }[]
      return queues.every((answer) => answer?.rows.length === 0) && nodes.every(({ running }) => running)
    },
    REJOIN_MS,
  )
}

/** The queues of `recordPreparedCommit`. The mirrored one stores the decision. */
export async function declareCommitQueues(recording: Recording): Promise<void> {
  const replicas = [recording.node(1).name, recording.node(3).name]
  await recording.policy('pair', '^commit\\.decided$', { 'ha-mode': 'nodes', 'ha-params': replicas })
  await recording.declare('commit.decided')
  await recording.declare('commit.prepared', {}, { node: 2 })
  await recording.awaitReplicas('commit.decided', 2)
  const input = messageFor('commit.prepared', 'acknowledged by the commit')
  await recording.publish([input])
  recording.expect('commit.decided', [])
  recording.expect('commit.prepared', [input])
}

/**
 * Kills the second node after it has prepared its part of a commit, and before it learns the decision. A frozen mirror
 * delays the decision meanwhile. The commit takes effect on that node only when the fixture is opened.
 */
export async function recordPreparedCommit(recording: Recording): Promise<void> {
  const [one, two, three] = [recording.node(1), recording.node(2), recording.node(3)]
  const channel = await (await open(one.uri)).createChannel()
  channel.on('error', () => undefined) // The node stops before it responds.
  await call(channel, TX_SELECT)
  const input = await channel.get('commit.prepared')
  if (input === false) throw new Error('commit.prepared has no message')
  channel.ack(input)
  for (const queue of recording.manifest.queues.filter(({ name }) => name.startsWith('commit.'))) {
    queue.messages = numbered(queue.name, 2)
    for (const { body } of queue.messages) channel.sendToQueue(queue.name, Buffer.from(body), PERSISTENT)
  }

  three.signal('SIGSTOP')
  call(channel, TX_COMMIT).catch(() => undefined)
  await until('the first node has written the decision', () => hasLogged(one, '"others":['))
  await two.kill()
  three.signal('SIGCONT')
  await recording.awaitMessages('commit.decided', 2)
}

/** The queue of `recordWaitingPublishes`, on the node that `recordPreparedCommit` kills. */
export function declareWaitingQueue(recording: Recording): Promise<void> {
  return recording.declare(WAITING_QUEUE, {}, { node: 2 })
}

/** Publishes without confirms to a queue that is down. The orderly stop of the first node writes them to its disk. */
export async function recordWaitingPublishes(recording: Recording): Promise<void> {
  const messages = numbered(WAITING_QUEUE, 20)
  const connection = await open(recording.node(1).uri)
  const channel = await connection.createChannel()
  for (const { body } of messages) channel.sendToQueue(WAITING_QUEUE, Buffer.from(body), PERSISTENT)
  await until('the publishes wait for their queue', async () => {
    const queue = (await recording.api('GET', ['queues', '/', WAITING_QUEUE])) as QueueRow
    return queue.waiting_publishes?.messages === messages.length
  })
  await connection.close()
  recording.expect(WAITING_QUEUE, messages)
}

/** amqplib has no methods for transactions. The number of a response follows that of its request. */
function call(channel: Channel, method: number): Promise<unknown> {
  return Reflect.get(channel, 'rpc').call(channel, method, {}, method + 1)
}

function hasLogged({ options }: LocalNode, text: string): boolean {
  const folder = join(options.folder, 'messages')
  return readdirSync(folder).some((file) => readFileSync(join(folder, file)).includes(text))
}
