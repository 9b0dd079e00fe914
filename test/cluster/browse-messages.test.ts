// Messages are looked at where they lie: over HTTP and with ctl, through the node that leads the queue and through another.

import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

interface Page {
  readonly items: readonly Record<string, unknown>[]
  readonly next: number | null
  readonly scanned: number
  readonly end: boolean
}

let cluster: ApiCluster
beforeAll(async () => {
  cluster = await startApiCluster(2)
  const client = await connect(cluster.node(1).uri)
  const channel = await client.createConfirmChannel()
  await channel.assertQueue('looked', { durable: true })
  for (let i = 0; i < 1200; i += 1)
    channel.sendToQueue('looked', Buffer.from(`{"order":${i}}`), { headers: { part: i % 4 }, messageId: `m${i}` })
  channel.sendToQueue('looked', Buffer.alloc(300_000, 'x').fill('needle', 200_000, 200_006))
  await channel.waitForConfirms()
  await client.close()
})
afterAll(() => cluster.close())

const page = async (query: string, via = 1): Promise<Page> =>
  (await cluster.ask(via, `/queues/%2F/looked/messages?${query}`)).value as Page

test('pages of messages, from either end, follow one another without a gap', async () => {
  for (const order of ['asc', 'desc']) {
    const seen: unknown[] = []
    for (let from: number | null = null, isFirst = true; isFirst || from !== null; isFirst = false) {
      const { items, next, end }: Page = await page(
        `count=500&order=${order}${from === null ? '' : `&from=${from}`}`,
        2,
      )
      seen.push(...items.map((item) => item['index']))
      expect(end).toBe(next === null)
      from = next
    }
    const sorted = [...new Set(seen)].sort((one, other) => Number(one) - Number(other))
    expect(seen).toEqual(order === 'asc' ? sorted : sorted.reverse())
    expect(seen).toHaveLength(1201)
  }
})

test('a look leaves the queue as it was', async () => {
  const counts = async (): Promise<unknown> => {
    const { value } = await cluster.ask(
      1,
      '/queues/%2F/looked?columns=messages_ready,messages_unacknowledged,message_stats',
    )
    const { message_stats: stats, ...lengths } = value as { message_stats: Record<string, unknown> }
    return { ...lengths, deliver_get: stats['deliver_get'], redeliver: stats['redeliver'] }
  }
  const before = await counts()
  const { items } = await page('count=1')
  expect(items[0]).toMatchObject({
    state: 'ready',
    redelivered: false,
    held_by: null,
    expires: null,
    exchange: '',
    routing_key: 'looked',
    payload: '{"order":0}',
    payload_encoding: 'string',
    payload_bytes: 11,
    properties: { message_id: 'm0', headers: { part: 0 } },
  })
  expect(await counts()).toEqual(before)
  expect(
    (
      await cluster.ask(1, '/queues/%2F/looked/get', 'POST', {
        count: 1,
        ackmode: 'ack_requeue_true',
        encoding: 'auto',
      })
    ).value,
  ).toMatchObject([{ redelivered: false }])
})

test('messages are found by text, header and time', async () => {
  expect((await page('contains=%22order%22:77%7D')).items).toMatchObject([{ payload: '{"order":77}' }])
  expect((await page('contains=m1199')).items).toHaveLength(1)
  expect((await page('contains=needle')).items).toMatchObject([{ payload_bytes: 300_000 }])
  const third = await page('header.part=3&count=5&order=desc')
  expect(third.items.map((item) => item['payload'])).toEqual(
    [1199, 1195, 1191, 1187, 1183].map((i) => `{"order":${i}}`),
  )
  expect(await page('routing_key=other')).toMatchObject({ items: [], scanned: 1201, end: true, next: null })
  const future = new Date(Date.now() + 60_000).toISOString()
  expect(await page(`from=${future}`)).toMatchObject({ items: [], scanned: 0 })
  expect((await page(`from=${future}&order=desc&count=1`)).items).toMatchObject([{ payload_bytes: 300_000 }])
  expect((await page('from=2020-01-01&count=1')).items).toMatchObject([{ payload: '{"order":0}' }])
})

test('one message comes whole, as JSON or as its octets, through any node', async () => {
  const [last] = (await page('order=desc&count=1')).items
  for (const via of [1, 2]) {
    const { value } = await cluster.ask(via, `/queues/%2F/looked/messages/${last?.['index']}`)
    expect((value as { payload: string }).payload).toHaveLength(300_000)
    const raw = await cluster.fetch(via, `/queues/%2F/looked/messages/${last?.['index']}?raw`)
    expect(raw.headers.get('content-type')).toBe('application/octet-stream')
    expect(raw.headers.get('content-disposition')).toContain('attachment')
    expect((await raw.arrayBuffer()).byteLength).toBe(300_000)
  }
  expect((await cluster.ask(1, '/queues/%2F/looked/messages/999999999')).status).toBe(404)
})

test('who holds a message is told, wherever the client is', async () => {
  const client = await connect(cluster.node(2).uri)
  const channel = await client.createChannel()
  await channel.prefetch(1)
  await new Promise<void>((taken) => {
    channel.consume('looked', () => taken(), { consumerTag: 'holder' }).catch(() => undefined)
  })
  for (const via of [1, 2])
    expect((await page('count=2', via)).items).toMatchObject([
      { state: 'unacked', held_by: { consumer_tag: 'holder', user: 'guest' } },
      { state: 'ready', held_by: null },
    ])
  await client.close()
})

test('reading takes the permission to read, of administrators too, and wrong questions are refused', async () => {
  await cluster.ask(1, '/users/looker', 'PUT', { password: 'looker', tags: 'administrator' })
  await cluster.ask(1, '/permissions/%2F/looker', 'PUT', { configure: '', write: '.*', read: '^other' })
  expect((await cluster.fetch(1, '/queues/%2F/looked/messages', { user: 'looker' })).status).toBe(401)
  expect((await cluster.fetch(1, '/queues/%2F/looked/messages/1?raw', { user: 'looker' })).status).toBe(401)
  for (const query of ['count=0', 'count=501', 'count=x', 'order=up', 'from=never'])
    expect((await cluster.ask(1, `/queues/%2F/looked/messages?${query}`)).status).toBe(400)
  expect((await cluster.ask(1, '/queues/%2F/none/messages')).status).toBe(404)
})

test('ctl shows the same', async () => {
  const text = await cluster
    .node(2)
    .mustCtl('list_messages', 'looked', '--contains', '"order":77}', '--formatter', 'json')
  const [found] = JSON.parse(text) as readonly Record<string, unknown>[]
  expect(found).toMatchObject({ state: 'ready', payload: '{"order":77}' })
  const shown = await cluster.node(1).mustCtl('show_message', 'looked', String(found?.['index']), '--formatter', 'json')
  expect(JSON.parse(shown)).toMatchObject({ properties: { message_id: 'm77' } })
})
