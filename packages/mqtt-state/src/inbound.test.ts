import { contentBitsOffset, contentRoutingKey, MqttContent, PUBLISH_MANDATORY, readPublishId } from '@warren/codec'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { FakeNode, mqttContent, SPACE } from '../test-support/fake-node.ts'
import { Inbound } from './inbound.ts'

const REFUSED = { kind: 'accessRefused' }
const RETAIN = { retain: true }

/** The topic of a message is also its name in the events. `incoming` makes the session persistent. */
function open({ incoming = undefined, ...facts } = {}) {
  const node = new FakeNode()
  const [events, contents, writes, retains] = [[], [], [], []]
  const state = { holds: 0, isPermitted: true, skipsConfirm: false, onPublish: () => {} }
  const publisher = {
    isIntercepting: true,
    skipConfirms: (skips) => (state.skipsConfirm = skips),
    publish: (source, start) => {
      events.push(`route ${contentRoutingKey(source, start)}${state.skipsConfirm ? ' unconfirmed' : ''}`)
      contents.push(source)
      state.onPublish()
    },
  }
  const channel = { publisher, isBusy: false, enableConfirms: () => {} }
  const holdInput = (start) => {
    state.holds += 1
    start(() => (state.holds -= 1))
  }
  const retain = (_vhost, content, done) => {
    events.push(`retain ${contentRoutingKey(content, 0)}`)
    retains.push(done)
  }
  const checkPublish = (content, done) =>
    done(state.isPermitted ? { ok: true, value: { content } } : { ok: false, error: REFUSED })
  const admitChannel = vi.fn((done) => done(() => channel))
  const client = {
    broker: Object.assign(node.broker, { alarms: { reasonFor: () => undefined } }),
    space: SPACE,
    isOpen: true,
    expirySeconds: 60,
    offered: { content: new MqttContent() },
    session: { ownerId: 'me', record() {}, holdInput, admitChannel, holdsPublishes: () => false },
    permissions: { checkPublish },
    node: { publisher: { retainedBytesMax: 2, prepareRetained: (_vhost, done) => done(), retain } },
    sink: {
      published: (id, outcome) => events.push(`${outcome} ${id}`),
      publishRefused: (id, { kind }) => events.push(`${kind} ${id}`),
    },
    end: ({ kind }) => events.push(`end ${kind}`),
    ...facts,
  }
  const inbound = new Inbound(client)
  const write = (changes, done) => {
    events.push(...changes.map(({ packetId, text }) => `record ${packetId} as '${text}'`))
    writes.push(done)
  }
  if (incoming) inbound.useStore({ write }, incoming)
  function publish(topic: string, packetId: number, options = {}) {
    const content = mqttContent(topic, { qos: packetId === 0 ? 0 : 1, ...options })
    inbound.publish(content, 0, content.length, packetId)
  }
  const take = () => events.splice(0)
  function written() {
    for (const done of writes.splice(0)) done()
    return take()
  }
  function stored(isSafe = true, limit = undefined) {
    retains.shift()(isSafe, isSafe ? undefined : { cause: 'storageLimit', limit })
    node.settle()
    return take()
  }
  function unsent() {
    const taken = []
    inbound.takeUnsent((all) =>
      taken.push(all.map(({ content, isStored }) => [contentRoutingKey(content, 0), isStored])),
    )
    return taken
  }
  const release = (id: number) => inbound.release(id, (wasKnown) => events.push(`PUBCOMP ${id} ${wasKnown}`))
  return { node, inbound, client, channel, state, contents, publish, take, written, stored, unsent, release }
}

test('each confirm answers its own packet id once, in any order, and QoS 0 takes no sequence number', () => {
  const { inbound, publish, take, contents, channel } = open()
  publish('zero', 0)
  for (const id of [11, 12, 13, 14, 15]) publish('t', id)
  expect(take()).toEqual(['route zero unconfirmed', ...Array(5).fill('route t')])
  const isMandatory = (content) => (content[contentBitsOffset(content, 0)] & PUBLISH_MANDATORY) !== 0
  expect([contents.slice(0, 2).map(isMandatory), channel.publisher.isIntercepting]).toEqual([[false, true], false])
  inbound.confirmed(3, false)
  inbound.rejected(2)
  for (const seqNo of [3, 4]) inbound.returned(seqNo)
  inbound.confirmed(4, true)
  inbound.rejected(4)
  inbound.confirmed(5, true)
  expect(take()).toEqual(['accepted 13', 'rejected 12', 'accepted 11', 'unroutable 14', 'accepted 15'])
})

test('a refused message takes no sequence number, and an aborted channel ends the connection', () => {
  const { inbound, publish, take } = open()
  publish('t', 11)
  for (const id of [0, 12]) {
    publish('t', id)
    inbound.refused(REFUSED)
  }
  publish('t', 13)
  inbound.confirmed(2, true)
  inbound.aborted(REFUSED)
  const answers = take().filter((event) => !event.startsWith('route'))
  expect(answers).toEqual(['accessRefused 0', 'accessRefused 12', 'accepted 11', 'accepted 13', 'end accessRefused'])
})

test('messages wait in order for the one channel of the connection', () => {
  const { client, publish, take } = open()
  const { admitChannel } = client.session
  const admit = admitChannel.getMockImplementation()
  admitChannel.mockImplementation(() => {})
  publish('a', 1)
  publish('b', 2)
  expect([take(), admitChannel.mock.calls.length]).toEqual([[], 1])
  admit(admitChannel.mock.calls[0][0])
  expect(take()).toEqual(['route a', 'route b'])
})

test('a channel that reports capacity during a publish gets the next message only afterwards', () => {
  const { inbound, state, publish, stored, contents } = open()
  const routedAtReturn = []
  publish('a', 1, RETAIN)
  publish('b', 2)
  state.onPublish = () => {
    inbound.ready()
    routedAtReturn.push(contents.length)
  }
  stored()
  expect(routedAtReturn).toEqual([1, 2])
})

describe('the input is held', () => {
  test('once while the channel is busy', () => {
    const { inbound, channel, state, publish, take } = open()
    publish('a', 1)
    expect(state.holds).toBe(0)
    state.onPublish = () => (channel.isBusy = true)
    publish('b', 2)
    expect(state.holds).toBe(1)
    publish('c', 3)
    expect([take(), state.holds]).toEqual([['route a', 'route b'], 1])
    channel.isBusy = false
    inbound.ready()
    expect([take(), state.holds]).toEqual([['route c'], 1])
    channel.isBusy = false
    inbound.ready()
    expect(state.holds).toBe(0)
  })

  const firstBytes = mqttContent('t').length
  const emptyBytes = mqttContent('t', { body: 'x'.repeat(1_000_000) }).length - 1_000_000
  test.each([
    ['256 messages', 254, 1, 0],
    ['256 messages', 255, 1, 1],
    ['1 MiB', 1, 1024 ** 2 - firstBytes - emptyBytes - 1, 0],
    ['1 MiB', 1, 1024 ** 2 - firstBytes - emptyBytes, 1],
  ])('while %s wait: after %i more of %i bytes, %i times', (_, count, bytes, holds) => {
    const { state, publish, stored } = open()
    publish('t', 1, RETAIN)
    for (let i = 0; i < count; i += 1) publish('t', 0, { body: 'x'.repeat(bytes) })
    expect(state.holds).toBe(holds)
    stored()
    expect(state.holds).toBe(0)
  })
})

describe('a retained message', () => {
  test('is stored before it and its successors are routed, and a request waits for them (INBOUND-1)', () => {
    const { inbound, publish, take, stored } = open()
    const idle = vi.fn()
    publish('first', 1)
    publish('a', 2, { retain: true, body: 'xx' })
    publish('b', 3, RETAIN)
    publish('c', 4)
    inbound.whenIdle(idle)
    expect(take()).toEqual(['route first', 'retain a', 'retain b'])
    expect([stored(), idle.mock.calls.length]).toEqual([['route a'], 0])
    expect(stored()).toEqual(['route b', 'route c'])
    inbound.ready()
    expect(idle).toHaveBeenCalledTimes(1)
  })

  test('is only routed if the vhost discards retained messages', () => {
    const { publish, take } = open({ space: { ...SPACE, discardsRetained: true } })
    publish('a', 1, RETAIN)
    expect(take()).toEqual(['route a'])
  })

  test.each([
    [1, ['rejected 1']],
    [0, ['route a unconfirmed']],
  ])('with packet id %i that cannot be stored results in %j', (id, events) => {
    const { publish, take, stored } = open()
    publish('a', id, RETAIN)
    take()
    expect(stored(false)).toEqual(events)
  })

  test.each([
    [true, 'xxx', 'messageTooLarge 1'],
    [false, 'xxx', 'messageTooLarge 1'],
    [false, 'xx', 'accessRefused 1'],
  ])('with permission %s and body %s is answered with %s, and its successor is routed', (isPermitted, body, answer) => {
    const { state, publish, take } = open()
    state.isPermitted = isPermitted
    publish('a', 1, { retain: true, body })
    publish('b', 2)
    expect(take()).toEqual([answer, 'route b'])
  })
})

describe('a QoS 2 message', () => {
  const QOS2 = { qos: 2 }

  test('is routed once, however often it is repeated before PUBREL', () => {
    const { inbound, publish, take, release } = open()
    publish('a', 7, QOS2)
    publish('a', 7, QOS2)
    release(7)
    inbound.confirmed(1, false)
    publish('a', 7, QOS2)
    release(7)
    publish('b', 7, QOS2)
    const accepted = Array(3).fill('accepted 7')
    expect(take()).toEqual(['route a', 'PUBCOMP 7 false', ...accepted, 'PUBCOMP 7 true', 'route b'])
  })

  test('that is rejected frees its packet id', () => {
    const { inbound, publish, take } = open()
    publish('a', 7, QOS2)
    inbound.rejected(1)
    publish('b', 7, QOS2)
    expect(take()).toEqual(['route a', 'rejected 7', 'route b'])
  })

  test('of a persistent session is recorded before it is routed, and forgotten before PUBCOMP (INBOUND-2, INBOUND-3)', () => {
    const { inbound, publish, take, written, release } = open({ incoming: [] })
    publish('a', 7, QOS2)
    expect([take(), written()]).toEqual([["record 7 as 'me:1'"], ['route a']])
    inbound.returned(1)
    inbound.confirmed(1, false)
    expect([take(), written()]).toEqual([["record 7 as 'routed'", 'unroutable 7'], []])
    release(7)
    release(8)
    expect([take(), written()]).toEqual([["record 7 as ''"], ['PUBCOMP 7 true', 'PUBCOMP 8 true']])
  })

  test('keeps the id of an earlier connection, and names the lowest id that may be repeated (INBOUND-4)', () => {
    const { inbound, publish, written, contents } = open({
      incoming: [
        [5, 'old:9'],
        [6, 'old:10'],
      ],
    })
    for (const id of [5, 7, 6, 8]) publish('t', id, QOS2)
    written()
    inbound.confirmed(2, false)
    for (const id of [9, 10]) {
      publish('t', id, QOS2)
      written()
    }
    const ids = contents.map((content) => readPublishId(content, content.length))
    const expected = { 'old:9': 0, 'me:1': 1, 'old:10': 0, 'me:2': 1, 'me:3': 1, 'me:4': 2 }
    expect(ids).toEqual(Object.entries(expected).map(([id, floor]) => ({ id, floor, ttlMs: 3_660_000 })))
  })

  test('of a persistent session ends the connection if it is rejected, and is forgotten if it is refused', () => {
    const { inbound, publish, take, written } = open({ incoming: [] })
    for (const id of [7, 8]) publish('t', id, QOS2)
    written()
    inbound.refused(REFUSED)
    expect([take(), written()]).toEqual([["record 8 as ''"], ['accessRefused 8']])
    inbound.rejected(1)
    expect(take()).toEqual(['end timedOut'])
  })

  test('does not keep a QoS 1 message with its packet id from being answered', () => {
    const { inbound, publish, take } = open({ incoming: [[7, 'routed']] })
    publish('t', 7)
    inbound.confirmed(1, false)
    expect(take()).toEqual(['route t', 'accepted 7'])
  })

  test('declares the deferred queue of the session, which a QoS 1 message does not', () => {
    const { client, publish, take } = open({ lacksQueue: true, withQueue: vi.fn() })
    publish('a', 1)
    publish('b', 2, QOS2)
    expect([take(), client.withQueue.mock.calls.length]).toEqual([['route a'], 1])
  })
})

describe('after the connection has closed', () => {
  test.each([
    [
      undefined,
      [
        ['a', true],
        ['b', true],
      ],
    ],
    [[], [['b', true]]],
  ])(
    'the unsent messages are returned once they are stored, except those that a session %j repeats',
    (incoming, expected) => {
      const { inbound, client, publish, take, stored, unsent } = open({ incoming })
      publish('routed', 1)
      publish('a', 2, RETAIN)
      publish('refused', 0, { retain: true, body: 'xxx' })
      publish('b', 0)
      take()
      client.isOpen = false
      inbound.confirmed(1, false)
      const taken = unsent()
      expect(taken).toEqual([])
      expect([stored(), taken]).toEqual([[], [expected]])
    },
  )

  test.each([
    [undefined, [['fits', false]]],
    ['low on memory', []],
  ])('the unsent messages exclude one that is too large, and with the alarm %s they are %j', (reason, expected) => {
    const { node, client, publish, unsent } = open()
    client.isOpen = false
    node.broker.alarms.reasonFor = () => reason
    node.broker.config.messageBytesMax = 2
    publish('fits', 0, { body: 'xx' })
    publish('large', 0, { body: 'xxx' })
    expect(unsent()).toEqual([expected])
  })
})

describe('under a rate limit, a retained message (METER-1)', () => {
  function openLimited(passes: boolean) {
    const opened = open()
    const waiting = []
    opened.node.broker.meters.isOn = true
    opened.client.session.throttle = { tryPass: () => passes, wait: (_count, _bytes, done) => waiting.push(done) }
    opened.publish('a', 1, RETAIN)
    return { ...opened, waiting }
  }

  test('is stored at once within the limit', () => {
    expect(openLimited(true).take()).toEqual(['retain a'])
  })

  test('holds the input above the limit, and is stored after its wait', () => {
    const { state, waiting, take } = openLimited(false)
    expect(take()).toEqual([])
    expect(state.holds).toBe(1)

    waiting.shift()()

    expect(take()).toEqual(['retain a'])
    expect(state.holds).toBe(0)
  })

  test('cannot evade the limit by a disconnect', () => {
    expect(openLimited(false).unsent()).toEqual([[]])
  })
})

describe('an alarm (ALARM-1)', () => {
  /** Returns the function that ends the alarm. */
  function raiseAlarm({ session }) {
    session.holdsPublishes = () => true
    session.whenAlarmsEnd = vi.fn()
    return () => {
      session.holdsPublishes = () => false
      for (const [done] of session.whenAlarmsEnd.mock.calls) done()
    }
  }

  test('delays a new message, whose size counts towards the blocked input', () => {
    const { client, state, publish, take } = open()
    publish('a', 1)
    const endAlarm = raiseAlarm(client)

    publish('b', 2)
    expect(take()).toEqual(['route a'])
    expect(state.holds, 'acknowledgements are still read').toBe(0)
    expect(client.session.whenAlarmsEnd).toHaveBeenCalledWith(expect.any(Function), mqttContent('b').length)

    endAlarm()
    expect(take()).toEqual(['route b'])
  })

  test('delays the routing of a message that was being retained, each time', () => {
    const { client, publish, take, stored } = open()

    for (const packetId of [1, 2]) {
      publish('a', packetId, RETAIN)
      const endAlarm = raiseAlarm(client)
      expect(stored()).toEqual(['retain a'])

      endAlarm()
      expect(take()).toEqual(['route a'])
    }
  })
})

test('a retained message that exceeds a storage limit is answered with that limit', () => {
  const { node, client, publish, stored } = open()
  const published = vi.spyOn(client.sink, 'published')
  node.declare(MQTT_RETAINED_QUEUE)
  node.broker.directory.lengthLimits = { isOn: true, firstRefusing: () => ({ reason: 'vhost is full' }) }

  publish('a', 1, RETAIN)
  stored(false)

  expect(published).toHaveBeenCalledWith(1, { kind: 'overQuota', limit: 'vhost is full' })
})

test('a retained message is answered with the limit that its store names, even if space is free again', () => {
  const { client, publish, stored } = open()
  const published = vi.spyOn(client.sink, 'published')

  publish('a', 1, RETAIN)
  stored(false, 'vhost is full')

  expect(published).toHaveBeenCalledWith(1, { kind: 'overQuota', limit: 'vhost is full' })
})

test('a later request waits while the channel is busy with a publish', () => {
  const { inbound, channel, state, publish } = open()
  const done = vi.fn()
  state.onPublish = () => (channel.isBusy = true)
  publish('a', 1)

  inbound.whenIdle(done)
  expect(done).not.toHaveBeenCalled()

  channel.isBusy = false
  inbound.ready()
  expect(done).toHaveBeenCalled()
})

test("the channel's confirm answers a publish", () => {
  const { channel, publish, take } = open()
  const enableConfirms = vi.spyOn(channel, 'enableConfirms')
  publish('a', 7)

  enableConfirms.mock.lastCall[0].confirmed(1, false)

  expect(take()).toEqual(['route a', 'accepted 7'])
})

test('the first message of a connection is routed even if it has to be retained first', () => {
  const { client, channel, publish, take, stored } = open()
  const { admitChannel } = client.session
  admitChannel.mockImplementation(() => {})
  publish('a', 1, RETAIN)
  stored()

  admitChannel.mock.lastCall[0](() => channel)

  expect(take()).toEqual(['route a'])
})

test('a publish that the channel accepts at once does not hold the input', () => {
  const { state, publish } = open()

  publish('a', 1)
  publish('b', 2)

  expect(state.holds).toBe(0)
})
