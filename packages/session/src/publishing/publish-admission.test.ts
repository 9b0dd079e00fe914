import { contentBitsOffset, copyBody, plainToTable } from '@warren/codec'
import { WORK } from '@warren/kernel'
import { FORWARDER_PROPERTY, REPLY_QUEUE, SCHEDULE_QUEUE } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { openScripted, ScriptedNode, STREAM } from '../../test-support/scripted-node.ts'
import { contentOf } from '../../test-support/scripted-queue.ts'
import { INPUT_ALLOWANCE_BYTES } from '../transport/memory-guard.ts'

const CONTENT_BYTES = contentOf().length

test('an address is not mistaken for the previous one', () => {
  const { node, client } = openScripted()
  for (const name of ['qq', 'r']) node.declare(name)

  for (const routingKey of ['qq', 'q', 'r', 'r']) client.publish({ routingKey })

  expect(node.published.flatMap(({ queues }) => queues)).toEqual(['qq', 'q', 'r', 'r'])
})

test.each([
  [true, true, true],
  [true, false, false],
  [false, true, false],
])(
  'a transient message (forwarder: %s, confirms: %s) is stored as persistent: %s (PRESERVE-1)',
  (isForwarder, confirms, expected) => {
    const node = new ScriptedNode()
    node.declare()
    const clientProperties = plainToTable(isForwarder ? { [FORWARDER_PROPERTY]: true } : {})
    const client = node.open('guest', { sink: { facts: () => ({ clientProperties }) } })
    if (confirms) client.enableConfirms()

    client.publish()

    expect(node.published[0].message.isPersistent).toBe(expected)
  },
)

test('a nack names the storage limit that the message has exceeded', () => {
  const { node, client, channel } = openScripted()
  const rejected = vi.fn()
  node.context.directory.lengthLimits = { isOn: true, predictRefusal: () => 'quota' }
  channel.enableConfirms({ rejected }, () => {})

  client.publish()
  node.published[0].settle(false)
  node.run()

  expect(rejected).toHaveBeenCalledWith(1, 'quota')
})

describe('a publish that waits', () => {
  test('it is charged as input until it has had its turn (REQUEST-4)', () => {
    const { node, client, account } = openScripted()
    node.context.turn.scheduler.defer(client.connection.work, () => {})

    client.publish()
    expect(account.bytesOf('input')).toBe(CONTENT_BYTES)

    expect(node.run()).toEqual(['published to q'])
    expect(account.bytesOf('input')).toBe(0)
  })

  test('a message that takes several reads does not wait for a turn again', () => {
    const { node, client } = openScripted()
    node.context.turn.scheduler.defer(client.connection.work, () => {})

    client.publish({ body: 'x'.repeat(INPUT_ALLOWANCE_BYTES + 1) })

    expect(node.take()).toEqual(['published to q'])
  })

  test('its memory is released when its channel is aborted', () => {
    const { client, channel, account } = openScripted()
    client.publish({ routingKey: 'nowhere' })

    channel.abort()

    expect(account.bytesOf('input')).toBe(0)
  })

  test('a consumer stays readable during each alarm while its publish fits the allowance (ALARM-1)', () => {
    const { node, client, channel, consume } = openScripted()
    const { session, connection } = client
    consume()
    client.enableConfirms()
    session.lease('input').resize(INPUT_ALLOWANCE_BYTES - CONTENT_BYTES)

    for (let alarm = 0; alarm < 2; alarm += 1) {
      node.context.alarms.set('disk', true)
      client.publish()
      session.holdsPublishes()
      expect(connection.reading.isPaused).toBe(false)

      node.context.alarms.set('disk', false)
      session.alarmsEnded()
      expect(channel.publisher.isConfirmBlocked).toBe(false)
      expect(connection.facts().blocked).toBeUndefined()
    }
  })

  test('a refusal does not spare the next publish its read barrier (REQUEST-1)', () => {
    const { node, client } = openScripted()
    client.channelSink.refused = vi.fn().mockImplementationOnce(() => client.publish({ exchange: 'second' }))

    client.publish({ exchange: 'first' })

    expect(node.run()).toEqual(['barrier', 'barrier'])
  })
})

describe('scheduled messages', () => {
  test.each([
    ['amq.topic', false, [SCHEDULE_QUEUE]],
    ['amq.topic', true, []],
    ['', false, []],
  ])('an unroutable one for the exchange %j (mandatory: %s) goes to %j', (exchange, mandatory, expected) => {
    const { node, client, channel } = openScripted()
    channel.declareSchedule(() => {})
    node.run()

    client.publish({
      mode: { isScheduling: true },
      exchange,
      routingKey: 'nowhere',
      mandatory,
      headers: { 'x-deliver-at': node.time.wallMs() + 1_000 },
    })
    node.run()

    expect(node.published.flatMap(({ queues }) => queues)).toEqual(expected)
  })

  test('one is refused if the schedule queue is missing', () => {
    const { node, client } = openScripted()

    client.publish({ mode: { isScheduling: true }, headers: { 'x-deliver-at': node.time.wallMs() + 1_000 } })

    expect(node.run().at(-1)).toMatchObject({ kind: 'notFound', name: SCHEDULE_QUEUE })
  })

  test.each([[{}], [{ CC: ['r'] }]])(
    'x-deliver-at is an ordinary header without a delaying exchange, beside %j',
    (headers) => {
      const { node, client } = openScripted()

      client.publish({ headers: { ...headers, 'x-deliver-at': 'tomorrow' } })

      expect(node.run()).toEqual(['published to q'])
    },
  )
})

test('a stream stores a message that has expired on arrival', () => {
  const { node, client } = openScripted(STREAM)

  client.publish({ mode: { isExpired: true }, properties: { expiration: '0' } })

  expect(node.run()).toEqual(['published to q'])
})

test('a large message keeps its body when BCC is removed', () => {
  const { node, client } = openScripted()
  const body = 'eleven byte'.repeat(7_000)
  const bodies: string[] = []
  node.context.dispatcher.publish = (_targets, _count, { source, contentStart, contentEnd }) =>
    void bodies.push(copyBody(source, contentStart, contentEnd).toString())

  client.publish({ body, headers: { BCC: ['r'] } })

  expect(bodies).toEqual([body])
})

test('many BCC keys are stored in full', () => {
  const node = new ScriptedNode()
  node.declare()
  const keys = Array.from({ length: 20 }, (_, n) => String(n).padEnd(200, 'k'))

  node.open().publish({ headers: { BCC: keys } })

  expect(node.published[0].headBytes).toBeGreaterThan(20 * 200)
})

test('headers with a value of an unknown type are refused with that cause', () => {
  const { node, channel } = openScripted()
  const content = contentOf({ headers: { note: 'text' } })
  content.write('?', content.indexOf('noteS') + 4)

  channel.publisher.publish(content, 0, contentBitsOffset(content, 0), content.length)

  expect(node.run()).toMatchObject([{ kind: 'malformedContent', error: { kind: expect.stringMatching(/^unknown/) } }])
})

test('a publish opens its idle queues over several turns, and then reaches all of them', () => {
  const { node, client } = openScripted()
  const { directory, turn } = node.context
  for (let n = 0; n < 80; n += 1) node.service.bind('amq.fanout', node.declare(`q${n}`).record.name)
  const { get } = directory
  const openedInTurn = new Map<string, number>()
  directory.get = (record) => {
    if (!openedInTurn.has(record.name)) {
      openedInTurn.set(record.name, turn.scheduler.turn)
      directory.generation += 1
      turn.scheduler.charge(WORK.queueOpening)
    }
    return get(record)
  }

  client.publish({ exchange: 'amq.fanout' })
  node.run()

  expect(new Set(openedInTurn.values()).size).toBeGreaterThanOrEqual(
    (80 * WORK.queueOpening) / turn.scheduler.sliceUnits,
  )
  expect(node.published.flatMap(({ queues }) => queues)).toHaveLength(80)
})

test('the pooled memory of a publish that has waited can be reused afterwards', () => {
  const { node, channel } = openScripted()
  const { buffers } = node.context.directory.messageLog
  const content = contentOf({ routingKey: 'nowhere' })
  const pooled = buffers.take(content.length)
  content.copy(pooled)

  channel.publisher.publish(pooled, 0, contentBitsOffset(pooled, 0), pooled.length)
  buffers.unpin(pooled)
  node.run()

  expect(buffers.take(content.length).buffer === pooled.buffer).toBe(true)
})

test('a large body stays in the memory that has received it when BCC is removed', () => {
  const { node, channel } = openScripted()
  const content = contentOf({ body: 'x'.repeat(70_000), headers: { BCC: ['r'] } })
  const pooled = node.context.directory.messageLog.buffers.takeAdoptable(content.length)
  content.copy(pooled)
  const isInPlace: boolean[] = []
  node.context.dispatcher.publish = (_targets, _count, { source }) =>
    void isInPlace.push(source.buffer === pooled.buffer)

  channel.publisher.publish(pooled, 0, contentBitsOffset(pooled, 0), pooled.length)

  expect(isInPlace).toEqual([true])
})

test('a message whose properties do not change is passed to its queues without a copy', () => {
  const { node, channel } = openScripted()
  const content = contentOf({ headers: { note: 1 } })
  const sources: Buffer[] = []
  node.context.dispatcher.publish = (_targets, _count, { source }) => void sources.push(source)

  channel.publisher.publish(content, 0, contentBitsOffset(content, 0), content.length)

  expect(sources[0]).toBe(content)
})

test('a queue that retains dropped messages gets one that has expired on arrival', () => {
  const { node, client } = openScripted({ 'x-retain-dropped': 5 })

  client.publish({ mode: { isExpired: true }, properties: { expiration: '0' } })

  expect(node.run()).toEqual(['published to q'])
})

test('the direct reply-to name is an ordinary reply address in a protocol without channel rules', () => {
  const { node, client } = openScripted()
  client.session.hasChannelRules = false

  client.publish({ properties: { replyTo: REPLY_QUEUE } })

  expect(node.published).toMatchObject([{ properties: { replyTo: REPLY_QUEUE } }])
})
