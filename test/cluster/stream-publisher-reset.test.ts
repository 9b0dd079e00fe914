// Resetting the sequence of a named stream publisher, with ctl and over HTTP, through nodes that do not lead the stream.
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { queueFacts, until } from '@warren/testkit/nodes'
import { StreamClient, sized, u8 } from '@warren/testkit/streams'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

let cluster: ApiCluster
beforeAll(async () => {
  cluster = await startApiCluster(3, [], ['stream'])
})
afterAll(() => cluster.close())

const reset = (stream: string, body: unknown) => cluster.ask(2, `/queues/%2F/${stream}/reset-publisher`, 'POST', body)
const tracking = async (stream: string) => (await cluster.ask(3, `/stream/%2F/${stream}/tracking`)).value

/** Node 1 leads the stream. The publishers `p` (number 0) and `other` have each sent their name with the id 100. */
async function createStream(stream: string): Promise<StreamClient> {
  const client = StreamClient.connect(cluster.node(1).port('stream'))
  onTestFinished(() => client.destroy())
  await client.logIn()
  await client.request('create', stream, { 'queue-leader-locator': 'client-local' })
  for (const [publisher, name] of ['p', 'other'].entries()) {
    await client.request('declarePublisher', u8(publisher), name, stream)
    await client.publish(publisher, [[100, sized(Buffer.from(name))]])
  }
  expect((await cluster.ask(1, `/queues/%2F/${stream}`)).value).toMatchObject({ node: cluster.node(1).name })
  return client
}

test('after a reset the stream accepts a lower id, and deduplicates from that id on', async () => {
  const client = await createStream('restarted')
  const publish = (id: number, text: string) => client.publish(0, [[id, sized(Buffer.from(text))]])
  await publish(0, 'discarded')
  await cluster.node(2).mustCtl('reset_stream_publisher', 'restarted', 'p')
  await publish(0, 'accepted')
  await publish(0, 'duplicate')
  await publish(1, 'next')
  await client.subscribe(0, 'restarted', 'first')
  expect(await client.messages(0, 4)).toEqual(['0:p', '1:other', '2:accepted', '3:next'])
  expect(await tracking('restarted')).toEqual({ offsets: {}, writers: { p: 1, other: 100 } })
})

test('invalid requests are refused and change nothing', async () => {
  await createStream('intact')
  await cluster.ask(1, '/queues/%2F/classic', 'PUT', { durable: true })
  for (const publisher of [undefined, '', 7, 'p'.repeat(256), 'amq.transactions.orders', 'amq.salvage.1'])
    expect((await reset('intact', { publisher })).status, String(publisher)).toBe(400)
  expect((await reset('intact', { publisher: 'p', sequence: 5 })).status).toBe(400)
  expect((await reset('classic', { publisher: 'p' })).status).toBe(400)
  expect((await reset('nonesuch', { publisher: 'p' })).status).toBe(404)
  expect((await reset('intact', { publisher: 'nonesuch' })).status).toBe(404)
  const ctl = (...words: string[]) => cluster.node(2).mustCtl('reset_stream_publisher', ...words)
  await expect(ctl('intact', 'nonesuch')).rejects.toThrow("no publisher 'nonesuch' on stream 'intact'")
  await expect(ctl('classic', 'p')).rejects.toThrow('Cannot run a stream command on a classic queue')
  await expect(ctl('intact')).rejects.toThrow('not enough arguments')
  expect(await tracking('intact')).toEqual({ offsets: {}, writers: { p: 100, other: 100 } })
})

test('a reset survives the failure of the leader', async () => {
  await createStream('failover')
  await until('all replicas are in sync', async () => {
    return (await queueFacts(cluster.node(2), 'failover', 'sync_set'))?.sync_set?.length === 3
  })
  expect((await reset('failover', { publisher: 'p' })).status).toBe(204)
  await cluster.node(1).kill()
  onTestFinished(async () => {
    cluster.node(1).start()
    await cluster.node(1).ready()
  })
  await until('the next leader responds', async () => 'writers' in (await tracking('failover')))
  expect(await tracking('failover')).toEqual({ offsets: {}, writers: { other: 100 } })
})
