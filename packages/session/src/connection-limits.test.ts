import { describe, expect, test, vi } from 'vitest'
import { startBroker } from '../test-support/scripted-broker.ts'
import { PROTOCOL, ScriptedClient } from '../test-support/scripted-client.ts'
import { openScripted, queueDeclaration, ScriptedNode } from '../test-support/scripted-node.ts'
import { OpenConnection } from './client-connection.ts'
import { INPUT_ALLOWANCE_BYTES } from './transport/memory-guard.ts'

describe('channel limits', () => {
  const EXEMPT = { isExemptFromChannelRules: true }

  function open(node: ScriptedNode, rules = {}) {
    const connect = (_protocol, transport, sink) =>
      new OpenConnection(node.context, { ...PROTOCOL, ...rules }, transport, sink, { add() {} }, () => {})
    const client = new ScriptedClient({ connect }, node.effects).open()
    return { client, refusal: node.run().find((effect) => typeof effect === 'object')?.kind }
  }

  test.each([
    [{}, 'nodeChannelLimit', 1],
    [{ mayExceedNodeChannelLimit: true }, undefined, 2],
    [EXEMPT, undefined, 1],
  ])(
    "at the node's limit, a protocol with the rules %j gets the refusal %s, and %i channels count",
    (rules, kind, count) => {
      const node = new ScriptedNode({ channelsPerNodeMax: 1 })
      open(node)

      const { client, refusal } = open(node, rules)
      expect(refusal).toBe(kind)
      expect(node.context.counters.limitedChannels).toBe(count)

      client.connection.close()
      expect(node.context.counters.limitedChannels).toBe(1)
    },
  )

  test("a channel above the user's limit is refused and takes no memory, unless its protocol is exempt", () => {
    const node = new ScriptedNode()
    node.limits.user = { channels: 1 }

    const [first, second, exempt] = [{}, {}, EXEMPT].map((rules) => open(node, rules))

    expect(first.client.session.account.bytesOf('subscription')).toBeGreaterThan(0)
    expect(second.refusal).toBe('userChannelLimit')
    expect(second.client.session.account.bytesOf('subscription')).toBe(0)
    expect(exempt.refusal).toBeUndefined()
  })

  test('a channel that is granted after its connection has closed takes no memory', () => {
    const { node, client, account } = openScripted()
    node.service.addNode('b')
    node.limits.user = { channels: 5 }
    client.openChannel()

    client.connection.close()
    node.run()

    expect(account.bytesOf('subscription')).toBe(0)
  })
})

test('a unique client id is refused until its connection has closed', () => {
  const node = new ScriptedNode()
  const [first, second, third] = [1, 2, 3].map(() => node.connect())
  for (const { connection } of [first, second, third]) connection.uniqueId = 'id'
  first.open()
  node.run()

  second.open()
  expect(node.run()).toContainEqual({ kind: 'clientIdInUse', id: 'id', vhost: '/' })

  first.connection.close()
  third.open()
  node.run()
  expect(third.session).toBeDefined()
})

test("a connection's work, memory and output count for its vhost", () => {
  const chargeTo = vi.fn()

  const { connection } = new ScriptedNode().open('guest', { sink: { output: { chargeTo } } })

  expect(connection.work.vhost).toBe('/')
  expect(connection.account.vhost).toBeDefined()
  expect(chargeTo.mock.calls[0][0].vhost).toBe(connection.account.vhost)
})

describe('the input of a blocked consumer (ALARM-1)', () => {
  test.each([
    ['transaction', true, 1.5, true],
    ['transaction', false, 1.5, false],
    ['input', true, 0.75, false],
  ])(
    'a message held as %s (during the alarm: %s) with %d of the allowance stops reading: %s',
    (use, isDuring, part, isPaused) => {
      const { node, client, consume } = openScripted()
      const { session, connection } = client
      consume()
      node.context.alarms.set('disk', isDuring)
      session.holdMessage(session.lease(use), part * INPUT_ALLOWANCE_BYTES)

      node.context.alarms.set('disk', true)
      session.holdsPublishes()

      expect(connection.reading.isPaused).toBe(isPaused)
    },
  )

  test("it is not read while the node's share is used up, until the alarm ends", () => {
    const { node, client, consume } = openScripted()
    const { session, connection } = client
    consume()
    node.memory.setLimit('input', 10)
    session.lease('input').resize(10)
    node.context.alarms.set('disk', true)

    session.holdsPublishes()
    expect(connection.reading.isPaused).toBe(true)

    session.holdInputUntilAlarmsEnd()
    session.alarmsEnded()
    expect(connection.reading.isPaused).toBe(false)
  })
})

describe("a connection's share of a turn (REQUEST-4)", () => {
  test.each([
    ['publishes', ({ client }) => client.publish()],
    ['requests', ({ channel }) => channel.enableTransactions(() => {})],
    ['settlements', ({ channel }) => channel.settle(0, true, 'ack')],
    ['channel openings', ({ client }) => client.session.admitChannel(() => {})],
  ])('after many %s, a request waits for the next turn', (_, work) => {
    const opened = openScripted()
    const { node, client, channel, done } = opened
    node.context.turn.scheduler.sliceUnits = 50
    client.connection.inputBegun(0)
    for (let n = 0; n < 200 && !channel.isBusy; n += 1) work(opened)

    client.openChannel().checkTarget('', 'q', done)

    expect(node.take()).not.toContain('done')
    expect(node.run()).toContain('done')
  })

  test.each([
    ['amq.topic', {}],
    ['amq.headers', { headers: { n: 1 } }],
  ])('the bindings that %s examines count as work', (exchange, content) => {
    const [few, many] = [1, 50].map((count) => {
      const { node, client } = openScripted()
      for (let n = 1; n <= count; n += 1) node.service.bind(exchange, 'q', '#', { 'x-match': 'any', n: 1, other: n })
      client.publish({ exchange, ...content })
      return node.context.turn.scheduler.units
    })

    expect(many).toBeGreaterThan(few)
  })
})

describe("the broker's connections", () => {
  test('new ones are destroyed while connections are refused', async () => {
    const { broker, connect, run } = await startBroker()
    broker.refuseConnections('standby')

    connect()

    expect(run()).toContain('destroyed')
  })

  test('only open ones are found by their sources of work', async () => {
    const { broker, connect } = await startBroker()
    const [wanted, ended] = [{}, { sink: { isEnded: true } }, {}].map((options) => connect(options).connection)

    const found = broker.connectionsByWork(
      new Map([
        [wanted.work, 1],
        [ended.work, 1],
      ]),
    )

    expect([...found.values()].map((facts) => facts().serial)).toEqual([wanted.serial])
  })

  test("a vhost's alarm is reported only to those in that vhost", async () => {
    const { broker, connect } = await startBroker()
    const alarmsChanged = vi.fn()
    connect({ sink: { alarmsChanged } })
    connect({ sink: { alarmsChanged } }).open()

    broker.setVhostAlarms([{ vhost: 'other', resource: 'disk' }])
    expect(alarmsChanged).not.toHaveBeenCalled()

    broker.setVhostAlarms([{ vhost: '/', resource: 'disk' }])
    expect(alarmsChanged).toHaveBeenCalledTimes(1)
  })

  test('a close deletes all exclusive queues, even if that takes several commands', async () => {
    const { service, connect, run } = await startBroker()
    const { session, connection } = connect().open()
    const flags = { exclusive: true, durable: false, connection: session.ownerId }
    for (let n = 0; n < 300; n += 1) service.commit(queueDeclaration(`own ${n}`, {}, flags))
    session.ownsQueue()

    connection.close()
    run()

    expect(service.current.queueCount).toBe(1)
  })
})
