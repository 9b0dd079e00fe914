// The queues of a fixture, and the messages that wait outside of them. Fixtures are opened years after they are
// recorded, so every time limit is as long as the broker allows.
import { withChannelOf } from '../fixture-clients.ts'
import { ALL_PROPERTIES, PERSISTENT, UNICODE_QUEUE, UNICODE_VHOST } from '../stored-queues.ts'
import { bodiesOf, messageFor, numbered, type Recording } from './recording.ts'

const YEAR_MS = 365 * 86_400_000
const TEN_YEARS_MS = 10 * YEAR_MS
const DUE_MS = Date.UTC(2070, 0, 1)
const QUORUM = { 'x-queue-type': 'quorum' }

export async function recordClassicQueues(recording: Recording): Promise<void> {
  const plain = numbered('plain', 90)
  await recording.declare('plain')
  await recording.publish(plain)
  await recording.acknowledge('plain', 90, (index) => index % 3 === 0)
  recording.expect(
    'plain',
    plain.filter((_, index) => index % 3 !== 0),
  )

  const large = [300_000, 1_500_000].map((bytes) => messageFor('large', ''.padEnd(bytes, `${bytes} bytes. `)))
  await recording.declare('large', { 'x-queue-mode': 'lazy', 'x-message-ttl': TEN_YEARS_MS }, { node: 2 })
  await recording.publish(large)
  recording.expect('large', large)

  const priorities = [0, 3, 9].map((priority) => messageFor('priorities', `priority ${priority}`, { priority }))
  await recording.declare('priorities', { 'x-max-priority': 9 }, { node: 3 })
  await recording.publish(priorities)
  recording.expect('priorities', priorities.toReversed())

  const vhost = UNICODE_VHOST
  const unicode = [
    { exchange: 'события', routingKey: 'a.größe.b', body: 'тело', properties: ALL_PROPERTIES },
    { exchange: 'события', routingKey: 'a.größe.c', body: '', properties: PERSISTENT },
  ]
  await recording.exchange('события', 'topic', {}, vhost)
  await recording.declare(UNICODE_QUEUE, {}, { vhost })
  await recording.bind('события', UNICODE_QUEUE, '*.größe.#', { vhost })
  await recording.publish(unicode, { vhost })
  recording.expect(UNICODE_QUEUE, unicode, vhost)
}

/** Three queues share each stored message, and have acknowledged different parts. */
export async function recordSharedMessages(recording: Recording): Promise<void> {
  const acknowledged = Object.entries({ 'shared.whole': 0, 'shared.tail': 12, 'shared.none': 30 })
  const messages = numbered('shared', 30).map((message) => ({ ...message, exchange: 'to-several' }))
  await recording.exchange('to-several', 'fanout')
  for (const [queue] of acknowledged) {
    await recording.declare(queue)
    await recording.bind('to-several', queue, '')
  }
  await recording.publish(messages)
  for (const [queue, count] of acknowledged) {
    await recording.acknowledge(queue, count)
    recording.expect(queue, messages.slice(count))
  }
}

export async function recordReplicatedQueues(recording: Recording): Promise<void> {
  const queues = Object.entries({ 'ha.orders': {}, ...(recording.has('quorum_queue') ? { quorum: QUORUM } : {}) })
  for (const [queue, args] of queues) {
    await recording.declare(queue, args, { node: 2 })
    await recording.awaitReplicas(queue, 3)
    for (const node of [1, 2, 3]) await recording.publish(numbered(queue, 20, 20 * (node - 1)), { node })
    await recording.acknowledge(queue, 25)
    recording.expect(queue, numbered(queue, 35, 25))
  }
}

export async function recordDeliveryCounts(recording: Recording): Promise<void> {
  await recording.declare('returned', { ...QUORUM, 'x-delivery-limit': 100 })
  await recording.publish([messageFor('returned', 'rejected once')])
  await rejectAll(recording, 'returned', true)
  recording.expect('returned', [messageFor('returned', 'rejected once', { headers: { 'x-delivery-count': 1 } })])
}

export async function recordDeadLetters(recording: Recording): Promise<void> {
  await recording.declare('dead', {}, { node: 2 })
  await recording.declare('dying', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' })
  await recording.publish([messageFor('dying', 'rejected')])
  await rejectAll(recording, 'dying', false)
  await recording.awaitMessages('dead', 1)
  recording.expect('dying', [])
  recording.expect('dead', [messageFor('dead', 'rejected', { headers: { 'x-first-death-queue': 'dying' } })])
}

export async function recordDroppedMessages(recording: Recording): Promise<void> {
  const messages = numbered('dropping', 5)
  await recording.declare('dropping', { 'x-max-length': 2, 'x-retain-dropped-bytes': 1_000_000 })
  await recording.publish(messages)
  await recording.awaitMessages('amq.dropped.dropping', 3)
  recording.expect('dropping', messages.slice(3))
  const dropped = messages.slice(0, 3).map(({ body }) => {
    return messageFor('dropping', body, { headers: { 'x-first-death-reason': 'maxlen' } })
  })
  recording.expect('amq.dropped.dropping', dropped)
}

export async function recordRetryDelays(recording: Recording): Promise<void> {
  const messages = numbered('retrying', 2)
  await recording.declare('retrying', { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': TEN_YEARS_MS })
  await recording.publish(messages)
  await rejectAll(recording, 'retrying', true)
  recording.manifest.retried.push({ queue: 'retrying', bodies: bodiesOf(messages) })
}

export async function recordDeduplicationIds(recording: Recording): Promise<void> {
  const [queue, id] = ['ha.deduplicating', 'receipt-7']
  await recording.declare(queue, { 'x-message-deduplication': true, 'x-cache-size': 100 })
  await recording.awaitReplicas(queue, 3)
  await recording.publish([messageFor(queue, 'first', { headers: { 'x-deduplication-header': id } })])
  await recording.acknowledge(queue, 1)
  recording.manifest.deduplicated.push({ queue, id })
}

export async function recordDelayedMessages(recording: Recording): Promise<void> {
  const message = { ...messageFor('due', 'delayed', { headers: { 'x-deliver-at': DUE_MS } }), exchange: 'later' }
  await recording.exchange('later', 'x-delayed-message', { 'x-delayed-type': 'direct' })
  await recording.declare('due')
  await recording.bind('later', 'due', 'due')
  await recording.publish([message])
  recording.manifest.delayed.push({ exchange: 'later', dueMs: DUE_MS, queue: 'due', bodies: [message.body] })
}

export async function recordDeliveryTimes(recording: Recording): Promise<void> {
  const message = messageFor('scheduled', 'scheduled', { headers: { 'x-opt-delivery-time': DUE_MS } })
  await recording.declare('scheduled', QUORUM)
  await recording.publish([message])
  const waiting = { exchange: 'warren.scheduled', dueMs: DUE_MS, queue: 'scheduled', bodies: [message.body] }
  recording.manifest.delayed.push(waiting)
}

export async function recordUndecidedTransaction(recording: Recording): Promise<void> {
  const [exchange, queue, id] = ['outbox', 'shipping', 'order-1']
  const checks = { 'x-check-after': YEAR_MS, 'x-check-interval': YEAR_MS, 'x-check-limit': 1000 }
  await recording.declare('checks')
  await recording.declare(queue)
  await recording.exchange(exchange, 'x-transactional', {
    'x-transactional-type': 'fanout',
    'x-check-queue': 'checks',
    ...checks,
  })
  await recording.bind(exchange, queue, '')
  const properties = { ...PERSISTENT, headers: { 'x-transaction-id': id } }
  const messages = numbered(queue, 2).map((message) => ({ ...message, exchange, properties }))
  await recording.publish(messages)
  recording.manifest.undecided.push({ exchange, id, queue, bodies: bodiesOf(messages) })
}

export async function recordRenamedQueue(recording: Recording): Promise<void> {
  const messages = numbered('former-name', 3)
  await withChannelOf(recording.node(1), '/', (channel) => channel.assertQueue('former-name'))
  await recording.publish(messages)
  await recording.node(1).mustCtl('change_queue', 'former-name', '--name', 'renamed')
  recording.note('queues', { vhost: '/', name: 'renamed', durable: true, arguments: {} })
  recording.expect('renamed', messages)
}

export async function recordPausedQueue(recording: Recording): Promise<void> {
  await recording.declare('paused')
  await recording.node(1).mustCtl('pause_queue', 'paused')
  recording.manifest.paused.push('paused')
}

export async function recordShovel(recording: Recording): Promise<void> {
  const [source, destination] = ['shovel.source', 'shovel.destination']
  await recording.declare(source)
  await recording.declare(destination, {}, { node: 3 })
  const shovel = { 'src-uri': 'amqp://', 'src-queue': source, 'dest-uri': 'amqp://', 'dest-queue': destination }
  await recording.parameter('shovel', 'between-queues', shovel)
  await recording.publish(numbered(source, 3))
  await recording.awaitMessages(destination, 3)
  await recording.awaitMessages(source, 0)
  recording.expect(
    destination,
    numbered(source, 3).map(({ body }) => messageFor(destination, body)),
  )
  recording.manifest.shovels.push({ source, destination })
}

/** Rejects each ready message once. */
function rejectAll(recording: Recording, queue: string, requeue: boolean): Promise<void> {
  return withChannelOf(recording.node(1), '/', async (channel) => {
    const messages = []
    for (let next = await channel.get(queue); next !== false; next = await channel.get(queue)) messages.push(next)
    for (const message of messages) channel.reject(message, requeue)
  })
}
