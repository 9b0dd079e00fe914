/** A malformed message that is already stored stops none of its readers. */
import { appendOriginal, MessageToContent, Sections } from '@warren/amqp10-codec'
import { ByteWriter, contentBitsOffset } from '@warren/codec'
import { sized } from '@warren/testkit/streams'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { StreamConsumer, streamOf } from '../../../amqp/test-support/stream-clients.ts'
import { EntryChecker } from '../../../session/src/streams/entry-checker.ts'
import { TestChannel } from '../../../session/test-support/test-channel.ts'
import { StompClient } from '../../../stomp/test-support/stomp-client.ts'
import { withStream } from '../../../stream-protocol/test-support/stream-cluster.ts'
import { connect } from '../../test-support/connect.ts'
import { described, messageOf, symbol, symbolMap } from '../../test-support/test-client.ts'

/** The string `damaged` becomes a list of the same size, whose elements are invalid. */
function damaged(sections): Buffer {
  const bytes = messageOf({ data: 'm', ...sections })
  bytes[bytes.indexOf('damaged') - 2] = 0xc0
  return bytes
}

const filtered = (address: string, filters) => Object.assign([address], { 7: symbolMap(filters) })

describe('in a queue of an older version', () => {
  const ENCODED = '\xc0\x07damaged'

  test.each([
    [
      'an annotation',
      { annotations: { 'x-n': 'damaged', 'x-a': [1] } },
      { annotations: { 'x-n': ENCODED, 'x-a': [1] } },
    ],
    ['an application property', { application: { n: 'damaged', a: 1 } }, { application: { n: ENCODED, a: 1 } }],
    ['a key', { application: { damaged: 0, a: 1 } }, { application: { a: 1 } }],
    ['a property', { properties: ['damaged', null, null, 's'] }, { properties: [null, null, null, 's'] }],
    ['the footer', { footer: { n: 'damaged', a: 1 } }, { footer: { n: ENCODED, a: 1 } }],
  ])('%s is repaired, and the rest of the message is unchanged', async (_, given, expected) => {
    const cluster = await BrokerCluster.open()
    const client = await connect(cluster)
    await client.manage('PUT', '/queues/q', { durable: true })
    const [bytes, sections, content] = [damaged(given), new Sections(), new ByteWriter()]
    sections.scan(bytes, 0, bytes.length)
    new MessageToContent().convert(sections, { exchange: '', routingKey: 'q', usesAnnotatedAddress: false }, content)
    appendOriginal(sections, content)
    const { channel } = await TestChannel.open(cluster, 'a')
    channel.publisher.publish(content.buffer, 0, contentBitsOffset(content.buffer, 0), content.length)
    client.flow(client.receiver(Object.assign(['/queues/q'], { 6: symbol('copy') })), 1)
    await client.events()
    client.flow(client.receiver('/queues/q'), 1)
    await client.events()
    expect(client.messages).toMatchObject([0, 1].map(() => ({ ...expected, data: 'm' })))
  })
})

/** The AMQP 0-9-1 properties with one header: a table that contains a single byte. */
const CARRIED = Buffer.from('2000' + '00000008' + '016e46' + '0000000161', 'hex').toString('base64')

describe.each([
  ['is not AMQP 1.0', Buffer.from('plain text')],
  ['is empty', Buffer.alloc(0)],
  ['has a malformed annotation', damaged({ annotations: { 'x-n': { a: 'damaged' } } })],
  ['has malformed deaths', damaged({ annotations: { 'x-opt-deaths': [{ queue: 'damaged' }] } })],
  ['has a malformed filter value', damaged({ annotations: { 'x-stream-filter-value': 'damaged' } })],
  ['has a malformed compaction key', damaged({ application: { id: 'damaged' } })],
  ['has a malformed message id', damaged({ properties: ['damaged'] })],
  ['has malformed x-basic-properties', messageOf({ annotations: { 'x-basic-properties': CARRIED }, data: 'm' })],
])('a stream entry that %s', (_, entry) => {
  const keyed = (data: string) => messageOf({ properties: ['i'], application: { id: 'k' }, data })

  async function start(settings = {}) {
    const { cluster, client } = await withStream({ settings })
    // Older versions stored entries without this check.
    const check = vi.spyOn(EntryChecker.prototype, 'check').mockReturnValue(undefined)
    for (const [id, bytes] of [keyed('first'), entry, keyed('last')].entries())
      await client.publish(0, [[id, sized(bytes)]])
    check.mockRestore()
    return cluster
  }

  test('stops no consumer of AMQP 0-9-1, AMQP 1.0 or STOMP', async () => {
    const cluster = await start()
    const all = ['first', expect.any(String), 'last']
    const consumer = await StreamConsumer.open(cluster, 's', { 'x-stream-offset': 'first' })
    expect((await consumer.take()).map(({ body }) => body)).toEqual(all)

    const stomp = await StompClient.open(cluster)
    const headers = { ack: 'client', 'prefetch-count': 10, 'x-stream-offset': 'first' }
    stomp.send('SUBSCRIBE', { id: 's', destination: '/amq/queue/s', ...headers })
    expect((await stomp.frames()).map(({ body }) => body)).toEqual(all)

    const client = await connect(cluster)
    for (const [filter, expected] of [
      [undefined, all],
      [described('amqp:sql-filter', "id = 'k' OR p.message_id = 'i'"), ['first', 'last']],
      [described('amqp:application-properties-filter', { id: 'k' }), ['first', 'last']],
      [described('amqp:properties-filter', symbolMap({ 'message-id': 'i' })), ['first', 'last']],
      [described('apache.org:selector-filter:string', "id = 'k' OR JMSMessageID = 'i'"), ['first', 'last']],
    ]) {
      const filters = { offset: described('rabbitmq:stream-offset-spec', 'first'), ...(filter && { filter }) }
      client.flow(client.receiver(filtered('/queues/s', filters)), 10)
      await client.events()
      expect(client.messages.splice(0).map(({ data }) => data)).toEqual(expected)
    }
  })

  test('can be requeued and dead-lettered by a consumer group', async () => {
    const cluster = await start()
    const client = await connect(cluster)
    await client.manage('PUT', '/queues/dead', { durable: true })
    const deadLettering = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
    const group = { 'x-stream-group': 'g', 'x-stream-offset': 'first', ...deadLettering }
    const member = await StreamConsumer.open(cluster, 's', group)
    expect(await member.take()).toHaveLength(3)
    member.reject(2, true)
    expect(await member.take()).toMatchObject([{ redelivered: true, deliveryTag: 4 }])
    member.reject(4, false)
    for (const tag of [1, 3]) member.ack(tag)
    await cluster.pass(2_000)
    const stored = []
    streamOf(cluster, 's').tracked('offset', 'g', ({ value }) => stored.push(value))
    client.flow(client.receiver('/queues/dead'), 1)
    await client.events()
    expect([stored, client.messages]).toMatchObject([[2n], [{ data: expect.any(String) }]])
  })

  test('does not stop compaction', async () => {
    const cluster = await start({ 'stream-compaction-key': 'id' })
    streamOf(cluster, 's').compact(() => {})
    await cluster.pass(500)
    const consumer = await StreamConsumer.open(cluster, 's', { 'x-stream-offset': 'first' })
    expect((await consumer.take()).map(({ headers }) => headers['x-stream-offset'])).toEqual([1, 2])
  })
})
