import { readContentProperties, tableToPlain } from '@warren/codec'
import type { QueueName } from '@warren/kernel'
import { droppedQueueName } from '@warren/model'
import { expect, test } from 'vitest'
import { PublishingNode } from '../../test-support/fake-nodes/publishing-node.ts'
import { QueueCluster, VHOST } from '../../test-support/queue-cluster.ts'
import { DroppedStore } from './dropped-store.ts'

const KEPT = droppedQueueName('q' as QueueName)

async function open(declared: Readonly<Record<string, string | number>>, nodes: readonly string[] = ['a']) {
  const cluster = await QueueCluster.open(...nodes)
  const uid = await cluster.declare('q', 'a', { arguments: declared })
  const [last = 'a'] = nodes.slice(-1)
  /** Undefined before there was something to keep. */
  const kept = () => cluster.node(last).metadata.current.queue(VHOST, KEPT)
  return {
    cluster,
    kept,
    queue: cluster.handle('a', uid),
    async publish(text: string, options: Parameters<QueueCluster['publish']>[3] = {}): Promise<void> {
      const properties = { deliveryMode: 2, ...options.properties }
      cluster.publish('a', [cluster.handle('a', uid)], text, { ...options, properties })
      await cluster.quiet()
    },
    async after(ms: number): Promise<void> {
      cluster.time.advance(ms)
      await cluster.quiet()
    },
    async keptTexts(): Promise<readonly (string | undefined)[]> {
      const record = kept()
      const texts: (string | undefined)[] = []
      while (record !== undefined) {
        const { text } = await cluster.take(cluster.node(last).directory.get(record))
        if (text === '') break
        texts.push(text)
      }
      return texts
    },
  }
}

test('what has expired or was too much is kept, as it was, with the reason', async () => {
  const { cluster, kept, publish, after } = await open({ 'x-message-ttl': 50, 'x-retain-dropped': 10_000 })
  expect(kept()).toBeUndefined()
  await publish('one', { exchange: 'x', routingKey: 'k', properties: { messageId: 'id' } })
  await after(50)
  const record = kept()
  if (record === undefined) throw new Error('nothing was kept')
  const found: unknown[] = []
  cluster
    .node('a')
    .directory.get(record)
    .get(true, (result) => {
      if (!result.ok || result.value === undefined) return
      const { source, contentStart } = result.value
      const properties = readContentProperties(source, contentStart)
      if (properties.ok) found.push(properties.value.messageId, tableToPlain(properties.value.headers ?? [])['x-death'])
    })
  await cluster.quiet()
  expect(found).toEqual([
    'id',
    [expect.objectContaining({ queue: 'q', reason: 'expired', exchange: 'x', 'routing-keys': ['k'] })],
  ])
})

test('it is kept for its time', async () => {
  const { cluster, publish, after, keptTexts } = await open({ 'x-max-length': 1, 'x-retain-dropped': 1_000 })
  for (const text of ['one', 'two', 'three']) await publish(text)
  await after(999)
  expect(cluster.node('a').messageLog.liveMessages).toBe(3)
  expect(await keptTexts()).toEqual(['one', 'two'])
  await publish('four')
  await after(1_000)
  expect(await keptTexts()).toEqual([])
})

test('the last ones of a size are kept', async () => {
  const { publish, keptTexts } = await open({ 'x-max-length': 0, 'x-retain-dropped-bytes': 70 })
  for (const text of ['one', 'two', 'three']) await publish(text, { bytes: 32 })
  expect(await keptTexts()).toEqual(['two', 'three'])
})

test('what a consumer rejects is kept, and what is purged is not', async () => {
  const { cluster, queue, publish, keptTexts } = await open({ 'x-retain-dropped': 1_000 })
  await publish('one')
  await publish('two')
  const { index } = await cluster.take(queue)
  queue.settle(index, 'discard')
  queue.purge(() => {})
  await cluster.quiet()
  expect(await keptTexts()).toEqual(['one'])
})

test('while there is no majority a message waits for its place', async () => {
  const { cluster, publish, after, keptTexts } = await open({ 'x-max-length': 0, 'x-retain-dropped': 10_000 })
  cluster.shared.isUnavailable = true
  await publish('one')
  expect(cluster.node('a').messageLog.liveMessages).toBe(1)
  cluster.shared.isUnavailable = false
  await after(1_000)
  expect(await keptTexts()).toEqual(['one'])
})

test('each node has it, by the same name', async () => {
  const { publish, keptTexts } = await open({ 'x-max-length': 0, 'x-retain-dropped': 10_000 }, ['a', 'b'])
  await publish('one')
  expect(await keptTexts()).toEqual(['one'])
})

function storeOf(fields = {}) {
  const node = new PublishingNode()
  const record = Object.assign(node.declare('q', 1, { keepDropped: { ms: 700 } }), fields)
  const proposals = []
  node.dependencies.metadata.propose = (command) => proposals.push(command)
  return { node, proposals, store: new DroppedStore({ record, scheduleFlush() {} }, node.dependencies) }
}

test.each([
  [{}, 1],
  [{ durable: false }, 0],
  [{ name: KEPT }, 0],
])('a queue with %j declares %i retention queues', (fields, count) => {
  const { store, proposals } = storeOf(fields)

  store.isReady()
  store.isReady()

  expect(proposals).toHaveLength(count)
})

test('an exchange policy with only a size limit retains messages without a time limit', () => {
  const { node, store } = storeOf({ name: 'amq.delayed.x' })

  node.policy = { 'retain-dropped-bytes': 5 }

  expect(store.settings).toEqual({ ms: undefined, bytesMax: 5 })
})
