import { contentFrontEnd } from '@warren/codec'
import { SILENT_LOG } from '@warren/kernel'
import { EVENT_EXCHANGE, EVENT_EXCHANGE_PARAMETER, TRACE_EXCHANGE, TRACING } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { startBroker } from '../../test-support/scripted-broker.ts'
import { contentOf } from '../../test-support/scripted-queue.ts'
import { DeferredPublisher } from './deferred-publisher.ts'
import { Firehose } from './firehose.ts'

const switchedOn = (component: string, vhost = '/') => ({
  kind: 'setParameter',
  component,
  vhost,
  name: component,
  value: 'true',
})
const ADD_VHOST = { kind: 'addVhost', name: 'other', description: '', tags: [] }

describe('the event exchange', () => {
  async function start(pattern: string) {
    const node = await startBroker({ before: [switchedOn(EVENT_EXCHANGE_PARAMETER)] })
    return { ...node, events: node.watch(EVENT_EXCHANGE, pattern) }
  }

  test.each([
    ['guest', 'success'],
    ['nobody', 'failure'],
  ])('the login of %s is reported as a %s', async (name, outcome) => {
    const { connect, events } = await start('user.#')

    connect().open(name)

    expect(events()).toMatchObject([{ key: `user.authentication.${outcome}`, headers: { name } }])
  })

  test('a consumer refers to its channel, and the channel to its connection', async () => {
    const { connect, events, time } = await start('*.created')

    connect()
      .open()
      .subscribe('q', { arguments: { 'x-priority': 1 } })

    const [connection, channel, consumer] = events().map(({ headers }) => headers)
    expect(connection).toMatchObject({ name: '127.0.0.1:1 -> 127.0.0.1:2', connected_at: time.wallMs() })
    expect(channel).toMatchObject({
      connection: connection.pid,
      name: `${connection.name} (1)`,
      number: 1,
      user: 'guest',
    })
    expect(consumer).toMatchObject({
      channel: channel.pid,
      queue: 'q',
      exclusive: false,
      arguments: { 'x-priority': 1 },
    })
    for (const { pid } of [connection, channel]) expect(pid).toMatch(/^<rabbit@a\.1\.\d+\.0>$/)
  })

  test('each binding of a deleted exchange is reported', async () => {
    const { service, events } = await start('binding.deleted')
    service.addExchange('x', 'direct')
    for (const key of ['one', 'two']) service.bind('x', 'q', key)

    service.commit({ kind: 'deleteExchange', vhost: '/', name: 'x', ifUnused: false })

    expect(
      events()
        .map(({ headers }) => headers.routing_key)
        .sort(),
    ).toEqual(['one', 'two'])
  })

  test('an oversized event keeps names and scalars, and loses its tables', async () => {
    const { service, events } = await start('exchange.created')
    const name = 'x'.repeat(255)

    service.addExchange(name, 'direct', { note: 'n'.repeat(5_000) })

    const [{ headers }] = events()
    expect(headers).toMatchObject({ name, durable: true })
    expect(headers.arguments).toBeUndefined()
  })

  test('an oversized event loses its long texts', async () => {
    const { connect, events } = await start('user.#')

    connect().open('n'.repeat(5_000))

    expect(events()[0].headers.name).toBeUndefined()
  })

  test.each([
    ['b', true, 1],
    ['0', true, 0],
    ['0', false, 1],
  ])('beside the member %s (running: %s), node a reports a change %i times', async (node, isRunning, count) => {
    const { service, events } = await start('exchange.created')
    service.addNode(node)
    if (!isRunning) service.commit({ kind: 'nodeDown', node, incarnation: 1 })

    service.addExchange('x', 'direct')

    expect(events()).toHaveLength(count)
  })
})

describe('the firehose', () => {
  test.each([
    ['/', ['publish.', 'deliver.q']],
    ['other', []],
  ])('with tracing on in the vhost %s, a message in / is traced as %j', async (vhost, keys) => {
    const { connect, watch } = await startBroker({ before: [ADD_VHOST, switchedOn(TRACING, vhost)] })
    const traces = watch(TRACE_EXCHANGE)
    const client = connect().open()

    client.subscribe()
    client.publish()

    expect(traces().map(({ key }) => key)).toEqual(keys)
  })

  test.each([
    ['its parameter is cleared', { ...switchedOn(TRACING, 'other'), kind: 'clearParameter' }],
    ['its vhost is deleted', { kind: 'deleteVhost', name: 'other' }],
  ])('tracing ends when %s', async (_, command) => {
    const { broker, service, time } = await startBroker({ before: [ADD_VHOST, switchedOn(EVENT_EXCHANGE_PARAMETER)] })
    const firehose = new Firehose({ metadata: service, directory: broker.directory, timers: time, log: SILENT_LOG })

    service.commit(switchedOn(TRACING, 'other'))
    expect(firehose.isOn).toBe(true)

    service.commit(command)
    expect(firehose.isOn).toBe(false)
  })
})

describe('deferred notifications', () => {
  const BUFFER_BYTES = 64 * 1024 ** 2
  const content = contentOf({ exchange: 'amq.fanout' })
  const notification = { vhost: '/', routingKey: 'q', content }
  const front = { ...notification, content: content.subarray(0, contentFrontEnd(content, 0)) }

  async function start() {
    const node = await startBroker()
    const warn = vi.fn()
    const options = { metadata: node.service, directory: node.broker.directory, timers: node.time, log: { warn } }
    return { ...node, warn, publisher: new DeferredPublisher(options, 'amq.fanout') }
  }

  test.each([
    ['publish', [notification]],
    ['publishLarge', [front, { buffer: content, contentStart: 0, contentEnd: content.length }]],
    ['publishSeries', [{ vhost: '/', count: 1, bytes: 100, encode: () => notification }]],
  ])('%s reaches each of many queues once, and then frees the buffer', async (method, parameters) => {
    const { broker, publisher, watch } = await start()
    const queues = Array.from({ length: 20 }, (_, n) => watch('amq.fanout', '', `q${n}`))
    broker.turn.scheduler.sliceUnits = 4

    publisher[method](...parameters)
    expect(publisher.admit('/', BUFFER_BYTES, 1)).toBe(false)

    for (const received of queues) expect(received()).toMatchObject([{ body: 'm' }])
    expect(publisher.admit('/', BUFFER_BYTES, 1)).toBe(true)
  })

  test('the number of dropped notifications is logged once', async () => {
    const { publisher, run, warn } = await start()
    publisher.admitSome('/', 5, BUFFER_BYTES / 2, 1)

    for (let turn = 0; turn < 2; turn += 1) {
      publisher.publish(notification)
      run()
    }

    expect(warn.mock.calls).toEqual([[expect.stringContaining('dropped'), { exchange: 'amq.fanout', count: 3 }]])
  })
})

test('a firehose follows the parameters that exist at its start, and those of a restored snapshot', async () => {
  const { broker, service, time } = await startBroker({ before: [switchedOn(TRACING)] })
  const firehose = new Firehose({ metadata: service, directory: broker.directory, timers: time, log: SILENT_LOG })
  expect(firehose.isOn).toBe(true)

  service.eventListeners.clear()
  service.commit({ ...switchedOn(TRACING), kind: 'clearParameter' })
  for (const restored of service.restoreListeners) restored(service.current)

  expect(firehose.isOn).toBe(false)
})

test('the pooled memory of a large notification can be reused once it is published', async () => {
  const { broker, service, time, run } = await startBroker()
  const { buffers } = broker.directory.messageLog
  const publisher = new DeferredPublisher(
    { metadata: service, directory: broker.directory, timers: time },
    'amq.fanout',
  )
  const content = contentOf()
  const buffer = buffers.take(content.length)
  content.copy(buffer)
  const front = { vhost: '/', routingKey: '', content: content.subarray(0, contentFrontEnd(content, 0)) }

  publisher.publishLarge(front, { buffer, contentStart: 0, contentEnd: buffer.length })
  buffers.unpin(buffer)
  run()

  expect(buffers.take(content.length).buffer === buffer.buffer).toBe(true)
})
