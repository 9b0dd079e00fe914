/** A queue's leader stops in order while its mirrors lack publishes without confirms of its own clients. */
import { plainToTable } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { queueDeclare } from '../../../test-support/test-client.ts'

const PERSISTENT = { properties: { deliveryMode: 2 } } as const
const MIRRORS = ['b', 'c']

/** Node a leads the quorum queue. Its mirrors have `safe` and `unanswered`, and lack `unsent`. */
async function stalled(isConfirming = false) {
  const cluster = await BrokerCluster.open(['a', ...MIRRORS])
  const client = await cluster.open('a')
  await client.channel(1)
  await client.call(1, queueDeclare('q', { durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }) }))
  if (isConfirming) await client.call(1, { kind: 'confirm.select', noWait: false })
  client.publish(1, 'q', 'safe', PERSISTENT)
  await cluster.pass(500)

  for (const mirror of MIRRORS) cluster.network.port(mirror).hold('a')
  client.publish(1, 'q', 'unanswered', PERSISTENT)
  await cluster.quiet()
  for (const mirror of MIRRORS) cluster.network.port('a').hold(mirror)
  for (const body of ['unsent 1', 'unsent 2']) client.publish(1, 'q', body, PERSISTENT)
  await cluster.quiet()

  // A stalled majority commits nothing, so the sync set cannot shrink.
  cluster.node('a').metadata.isLagging = true
  const propose = vi.spyOn(cluster.node('a').metadata, 'propose').mockImplementation(() => {})
  return { cluster, propose }
}

async function stopLeader({ cluster, propose }): Promise<void> {
  const stopped = Promise.withResolvers<void>()
  cluster.node('a').broker.stop(stopped.resolve)
  await cluster.pass(15_000)
  await stopped.promise
  propose.mockRestore()
}

async function restartLeader(setup): Promise<void> {
  const { cluster } = setup
  await stopLeader(setup)
  await cluster.reboot('a', cluster.node('a').disk)
  await cluster.pass(5_000)
}

async function bodies(cluster): Promise<string[]> {
  const client = await cluster.open('b')
  await client.channel(1)
  const all: string[] = []
  for (;;) {
    const { method, body } = await client.call(1, { kind: 'basic.get', queue: 'q', noAck: true })
    if (method.kind !== 'basic.get-ok') return all
    all.push(body.toString())
  }
}

test('the next leader gets the messages that it lacks, once and in order', async () => {
  const setup = await stalled()
  await restartLeader(setup)

  expect(setup.cluster.node('b').metadata.current.queue('/', 'q').leader).not.toBe('a')
  expect(await bodies(setup.cluster)).toEqual(['safe', 'unanswered', 'unsent 1', 'unsent 2'])
})

test('paged-out messages are read before the node stops', async () => {
  const setup = await stalled()
  const { messageLog } = setup.cluster.node('a')
  vi.spyOn(messageLog, 'isInMemory').mockReturnValue(false)
  vi.spyOn(messageLog, 'fetch').mockImplementation((_position, done) => setup.cluster.time.after(10, done))
  await restartLeader(setup)

  expect(await bodies(setup.cluster)).toEqual(['safe', 'unanswered', 'unsent 1', 'unsent 2'])
})

test('a publisher with confirms decides for itself whether to publish again', async () => {
  const setup = await stalled(true)
  await restartLeader(setup)

  expect(await bodies(setup.cluster)).toEqual(['safe', 'unanswered'])
})

test('a leader that resumes its queue does not repeat the messages, even if they are consumed at once', async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const settings = { durable: true, autoDelete: false, exclusive: false, serverNamed: false, arguments: [] }
  await cluster.commit({ kind: 'declareQueue', vhost: '/', name: 'q', ...settings, leader: 'a', mirrors: ['b'] })
  const client = await cluster.open('a')
  await client.channel(1)
  cluster.network.port('a').hold('b')
  client.publish(1, 'q', 'unsent', PERSISTENT)
  await cluster.quiet()
  const { metadata } = cluster.node('a')
  const { uid, epoch } = metadata.current.queue('/', 'q')
  metadata.isLagging = true
  await stopLeader({ cluster, propose: vi.spyOn(metadata, 'propose').mockImplementation(() => {}) })

  await cluster.commit({ kind: 'shrinkSyncSet', uid, epoch, node: 'b' })
  await cluster.reboot('a', cluster.node('a').disk)
  expect(cluster.node('a').broker.listWaitingPublishes()).toMatchObject([{ messages: 1 }])
  expect(await bodies(cluster)).toEqual(['unsent'])
  await cluster.pass(5_000)

  expect(cluster.node('a').broker.listWaitingPublishes()).toEqual([])
  expect(await bodies(cluster)).toEqual([])
})
