import { crc32 } from 'node:zlib'
import { UNRESTRICTED } from '@warren/auth'
import { contentRoutingKey } from '@warren/codec'
import { ManualTime, MemoryDisk } from '@warren/fakes'
import { SeededRandom, SILENT_LOG } from '@warren/kernel'
import { EVENT_EXCHANGE, EVENT_EXCHANGE_PARAMETER, Metadata } from '@warren/model'
import { MessageLog } from '@warren/storage'
import { describe, expect, test, vi } from 'vitest'
import { type ClientOptions, ScriptedClient } from '../test-support/scripted-client.ts'
import { PLAIN_HASH, queueDeclaration, ScriptedMetadata } from '../test-support/scripted-node.ts'
import { Broker } from './broker.ts'
import { DEFAULT_BROKER_CONFIG } from './node/broker-config.ts'

const SHUTDOWN = "closed: broker forced connection closure with reason 'shutdown'"
const EVENTS_ON = {
  kind: 'setParameter',
  component: EVENT_EXCHANGE_PARAMETER,
  vhost: '/',
  name: EVENT_EXCHANGE_PARAMETER,
}

/** A real broker without peers, with the queue `q` and an extension that drains in a later turn. */
async function start(options = {}) {
  const time = new ManualTime()
  const effects: unknown[] = []
  const service = new ScriptedMetadata(time, effects)
  const sizes = { segmentBytes: 1_048_576, pageBytes: 131_072 }
  const opened = await MessageLog.open({ disk: new MemoryDisk(), crc32, log: SILENT_LOG, onFailure() {}, ...sizes })
  class Extension {
    closingAllConnections = () => effects.push('extension: closing all')
    userDeleted = (name: string) => effects.push(`extension: ${name} deleted`)
    drain = (done: () => void) => time.soon(done)
    stop = () => effects.push('extension: stopped')
  }
  const random = new SeededRandom(1)
  const broker = new Broker({
    nodeId: 'a',
    nodeName: 'rabbit@a',
    incarnation: 1,
    config: DEFAULT_BROKER_CONFIG,
    extensions: [Extension],
    metadata: service,
    lanes: { isUp: () => false },
    messageLog: opened.log,
    recovered: opened.recovered,
    clock: time,
    timers: time,
    random,
    secrets: random,
    log: SILENT_LOG,
    hash: PLAIN_HASH,
    ...options,
  })
  service.commit(queueDeclaration('q'))
  const run = (ms = 0) => {
    time.advance(ms)
    while (time.step());
    return effects.splice(0)
  }
  const connect = (more?: ClientOptions) => new ScriptedClient(broker, effects, more)
  /** Returns the routing keys of the events since its last call. */
  const watchEvents = () => {
    const keys: string[] = []
    service.bind(EVENT_EXCHANGE, 'q', '#')
    const deliver = (_tag, _redelivered, source: Buffer, start: number) => keys.push(contentRoutingKey(source, start))
    connect().open().subscribe('q', { noAck: true }, { deliver })
    run()
    keys.length = 0
    return () => {
      run()
      return keys.splice(0)
    }
  }
  return { broker, service, time, effects, messageLog: opened.log, run, connect, watchEvents }
}

describe('HTTP logins', () => {
  test('all are counted, and only failures are recorded', async () => {
    const recorded: unknown[] = []
    const { broker, time } = await start({ noteLogin: (fact: object) => recorded.push(fact) })
    const outcomes: boolean[] = []
    for (const password of ['guest', 'guest', 'wrong'])
      broker.login({ user: 'guest', password }, '127.0.0.1', ({ ok }) => outcomes.push(ok))
    const { logins, lastLogins } = broker.counters
    expect([outcomes, logins.http]).toEqual([[true, true, false], { succeeded: 2, failed: 1 }])
    expect(lastLogins.get('guest')).toBe(time.wallMs())
    const problem = "HTTP login refused: user 'guest' - invalid credentials"
    expect(recorded).toEqual([{ protocol: 'http', user: 'guest', peer: '127.0.0.1', mechanism: 'Basic', problem }])
  })

  test('after thirty failures from an address, refusals are delayed and correct logins are not', async () => {
    const { broker, run, effects } = await start()
    const logIn = (password: string) =>
      broker.login({ user: 'guest', password }, '127.0.0.1', ({ ok }) => effects.push(ok))
    for (let n = 0; n < 31; n += 1) logIn('wrong')
    logIn('guest')
    expect([run(2_999), run(1)]).toEqual([[...Array(30).fill(false), true], [false]])
  })

  test('the authentication backends are asked if there are any', async () => {
    const backend = {
      logIn: ({ user }, done) => done({ kind: 'accepted', name: user, tags: [], permissions: UNRESTRICTED }),
    }
    const { broker, run, effects } = await start({ backends: [{ authn: backend, authz: [backend] }] })
    broker.login({ user: 'ann', password: 'token' }, '127.0.0.1', (login) => effects.push(login))
    expect(run()).toMatchObject([{ ok: true, value: { name: 'ann' } }])
  })
})

describe('lists and counters', () => {
  test('connections and channels are selected by serial, and those that are gone are skipped', async () => {
    const { broker, connect } = await start()
    const [first, second] = [connect().open(), connect().open(), connect()]
    const serials = (list: Iterable<{ serial: number }>) => Array.from(list, ({ serial }) => serial)
    expect(serials(broker.eachConnection(new Set([second.connection.serial, 99])))).toEqual([second.connection.serial])
    expect(serials(broker.eachChannel(new Set([second.channel.serial])))).toEqual([second.channel.serial])
    expect(serials(broker.listChannels())).toEqual([first.channel.serial, second.channel.serial])
  })

  test("a protocol's sums count its connections, channels, consumers and publishing channels", async () => {
    const { broker, connect, run } = await start()
    const client = connect().open()
    connect()
    for (let n = 0; n < 2; n += 1) client.publish()
    client.openChannel()
    client.subscribe()
    client.openChannel()
    run()
    const counts = { connections: 2, channels: 3, consumers: 1, publishers: 1, published: 2, delivered: 2 }
    expect(broker.protocolSums()).toMatchObject([{ sums: { connections: 0 } }, { protocol: 'test', sums: counts }])
    const unacked: unknown[] = []
    broker.forEachUnacked(broker.services.metadata.current.queue('/', 'q').uid, (each) => unacked.push(each))
    expect(unacked).toMatchObject(Array(2).fill({ consumerTag: 't', user: 'guest' }))
  })

  test('the traffic of closed connections is counted once, and by vhost while the vhost exists', async () => {
    const { broker, connect, service } = await start()
    service.commit({ kind: 'addVhost', name: 'v', description: '', tags: [] })
    service.permit('guest', { vhost: 'v' })
    const [unopened, inDefault, early, late] = [
      connect(),
      connect().open(),
      ...[1, 2].map(() => connect().open('guest', 'v')),
    ]
    for (const { connection } of [unopened, inDefault, inDefault, early]) connection.release()
    const { counters } = broker
    expect(Object.fromEntries(counters.vhostBytes)).toEqual({ '/': [30, 20], v: [30, 20] })
    service.commit({ kind: 'deleteVhost', name: 'v' })
    late.connection.release()
    expect(Object.fromEntries(counters.vhostBytes)).toEqual({ '/': [30, 20] })
    expect(counters).toMatchObject({ connectionsOpened: 4, connectionsClosed: 4, connections: { sentBytes: 80 } })
  })

  test('publishes are counted by exchange until the exchange or its vhost is deleted', async () => {
    const { broker, connect, service, run } = await start()
    service.addExchange('x', 'fanout')
    service.bind('x', 'q')
    const client = connect().open()
    for (const exchange of ['x', '']) client.publish({ exchange })
    run()
    const exchanges = () => broker.listExchangeCounts().map(({ exchange, published }) => [exchange, published])
    expect(exchanges()).toEqual([
      ['x', 1],
      ['', 1],
    ])
    service.commit({ kind: 'deleteExchange', vhost: '/', name: 'x', ifUnused: false })
    expect(exchanges()).toEqual([['', 1]])
    service.commit({ kind: 'deleteVhost', name: '/' })
    expect(exchanges()).toEqual([])
  })
})

test("protocols get the node's decompression", async () => {
  const decompress = () => undefined
  expect((await start({ decompress })).broker.decompress).toBe(decompress)
})

describe('connections', () => {
  test('an operator closes a connection by its name, those that match, or all', async () => {
    const { broker, connect, run } = await start()
    const { name } = connect().open().connection
    connect()
    expect([broker.closeConnection(name, 'one'), broker.closeConnection('other', 'none')]).toEqual([true, false])
    expect(broker.closeConnections('some', 'closedByOperator', ({ user }) => user === 'guest')).toBe(1)
    expect(broker.closeConnections('all', 'closedByOperator')).toBe(2)
    expect(run()).toEqual(['closed: one', 'closed: some', 'closed: all', 'closed: all', 'extension: closing all'])
  })

  test('a connection is checked periodically', async () => {
    const { connect, run, effects } = await start()
    connect({ sink: { tick: () => void effects.push('tick') } })
    expect(run(1_000)).toEqual(['tick', 'tick'])
  })

  test('protocols are notified of each change of the alarms, and publishers stay blocked until the last ends', async () => {
    const { broker, connect, run, effects } = await start()
    const { session } = connect({ sink: { alarmsChanged: () => effects.push('changed') } }).open()
    for (const kind of ['memory', 'memory', 'disk']) broker.setAlarm(kind, true)
    session.holdsPublishes()
    broker.setAlarm('memory', false)
    expect(run()).toEqual(['changed', 'changed', 'blocked: low on memory & disk', 'changed'])
    broker.setAlarm('disk', false)
    expect(run()).toEqual(['changed', 'unblocked'])
  })

  test("the deletion of a closed connection's exclusive queues is retried until it succeeds or the broker stops", async () => {
    const { broker, connect, run, service } = await start()
    const closeOwner = () => {
      const { session, connection } = connect().open()
      session.ownsQueue()
      service.unavailable = 'no majority'
      connection.release()
    }
    const proposal = ['propose connectionClosed']
    closeOwner()
    expect([run(), run(4_999), run(1)]).toEqual([proposal, [], proposal])
    service.unavailable = undefined
    expect([run(5_000), run(5_000)]).toEqual([proposal, []])
    closeOwner()
    broker.stop(() => {})
    run()
    expect(run(5_000)).toEqual([])
  })
})

describe('metadata', () => {
  test('metadata changes, alarms and closed connections are published as events', async () => {
    const { broker, service, connect, watchEvents } = await start()
    service.commit({ ...EVENTS_ON, value: 'true' })
    const { connection } = connect().open()
    const events = watchEvents()
    service.commit(queueDeclaration('other'))
    broker.setAlarm('disk', true)
    broker.setAlarm('disk', false)
    connection.release()
    expect(events()).toEqual(['queue.created', 'alarm.set', 'alarm.cleared', 'channel.closed', 'connection.closed'])
  })

  test.each([false, true])(
    'an x-local-random exchange routes to local queues (after a snapshot: %s)',
    async (isRestored) => {
      const { service, connect, run } = await start()
      service.addExchange('local', 'x-local-random')
      service.bind('local', 'q')
      if (isRestored) restore(service)
      const client = connect().open()
      client.subscribe()
      client.publish({ exchange: 'local', mandatory: true })
      expect(run()).toEqual(['done', 'delivered 1'])
    },
  )

  test('a snapshot can enable the event exchange', async () => {
    const { broker, service, watchEvents } = await start()
    const listeners = [...service.eventListeners]
    service.eventListeners.clear()
    service.commit({ ...EVENTS_ON, value: 'true' })
    for (const listener of listeners) service.eventListeners.add(listener)
    restore(service)
    const events = watchEvents()
    broker.setAlarm('disk', true)
    expect(events()).toEqual(['alarm.set'])
  })

  function restore(service: ScriptedMetadata): void {
    service.current = Metadata.restore(service.current.snapshot())
    for (const listener of service.restoreListeners) listener(service.current)
  }
})

describe('stop', () => {
  test('it waits for the last connection, ignores metadata changes meanwhile, and leaves no timer', async () => {
    const { broker, service, time, connect, run } = await start()
    const { connection, done } = connect().open()
    broker.stop(done)
    service.commit({ kind: 'deleteUser', name: 'guest' })
    expect(run()).toEqual([SHUTDOWN, 'extension: closing all'])
    connection.release()
    expect(run()).toEqual(['extension: stopped', 'done'])
    run(1_000) // The queues' last sample is due.
    expect(time.pendingTimers).toBe(0)
  })

  test('it ends only once if a client connects while the extensions drain', async () => {
    const { broker, connect, run, effects } = await start()
    broker.stop(() => effects.push('done'))
    connect().connection.release()
    expect(run()).toEqual(['extension: closing all', 'destroyed', 'extension: stopped', 'done'])
  })

  test('it sends the close at once, destroys a connection after 5 s, and gives up after 10 s', async () => {
    const { broker, connect, run, effects } = await start()
    const forceClose = () =>
      broker.turn.outboxDirty({ isFlushScheduled: false, flush: () => effects.push('close sent') })
    let ticks = 0
    broker.stop(connect({ sink: { forceClose, tick: () => void ticks++ } }).done)
    expect(effects.splice(0)).toEqual(['extension: closing all', 'close sent'])
    expect([run(5_000), run(5_000)]).toEqual([['destroyed'], ['extension: stopped', 'done']])
    ticks = 0
    run(1_000)
    expect(ticks).toBe(0)
  })

  test('it closes the services that publish before the queues, and flushes the message log last', async () => {
    const { broker, service, messageLog, run, effects } = await start()
    const { transactions, commits, turn, streamGroups, directory, services } = broker
    const listeners = () => [service.eventListeners.size, service.restoreListeners.size]
    const steps = {
      transactions,
      commits,
      turn,
      consumers: services.streamConsumers,
      streamGroups,
      directory,
      messageLog,
    }
    run()
    broker.stop(() => {})
    const before = listeners()
    for (const [name, part] of Object.entries(steps)) {
      const method = { commits: 'stop', turn: 'run', messageLog: 'flush' }[name] ?? 'close'
      vi.spyOn(part, method).mockImplementation((done) => {
        effects.push(name)
        if (part === directory) done()
      })
    }
    expect(run()).toEqual(['extension: closing all', 'extension: stopped', ...Object.keys(steps)])
    expect(listeners()).toEqual(before.map((count) => count - 2))
  })
})
