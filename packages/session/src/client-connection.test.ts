import { UNRESTRICTED } from '@warren/auth'
import { FlowGate } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { SOCKET } from '../test-support/scripted-client.ts'
import { ScriptedNode } from '../test-support/scripted-node.ts'
import { INPUT_ALLOWANCE_BYTES } from './transport/memory-guard.ts'

const GUEST = { user: 'guest', password: 'guest' }
const plain = (user: string, password = user) => Buffer.from(`\0${user}\0${password}`)
const withTls = (peer?: object) => ({ transport: { facts: { ...SOCKET, tls: { peer } } } })
const invalid = (user: string) => `PLAIN login refused: user '${user}' - invalid credentials`
const refusal = (reason: string, more = {}) => ({
  kind: 'loginRefused',
  mechanism: 'PLAIN',
  reason,
  delaysClose: false,
  isLoopbackOnly: false,
  ...more,
})

describe('login', () => {
  test('successes and failures are counted and recorded', () => {
    const node = new ScriptedNode()
    for (const password of ['guest', 'wrong']) {
      const { connection, done } = node.connect()
      connection.login.authenticateSasl('PLAIN', plain('guest', password), done)
    }
    expect(node.run()).toEqual(['done', 'barrier', refusal(invalid('guest'))])
    const login = { protocol: 'Test 1.0', user: 'guest', peer: '127.0.0.1:1', mechanism: 'PLAIN' }
    expect(node.events).toEqual([login, { ...login, problem: invalid('guest') }])
    const { logins, lastLogins } = node.context.counters
    expect([logins.test, lastLogins.get('guest')]).toEqual([{ succeeded: 1, failed: 1 }, node.time.wallMs()])
  })

  test.each([
    ['a user that', 'ann', { kind: 'addUser', name: 'ann', passwordHash: 'new', tags: [] }],
    ['a password that', 'guest', { kind: 'changePassword', name: 'guest', passwordHash: 'new' }],
  ])('%s this node has not applied yet is accepted after a read barrier', (_, user, command) => {
    const node = new ScriptedNode()
    const { connection, done } = node.connect()
    node.service.unapplied.push(command)
    connection.login.authenticate('PLAIN', { user, password: 'new' }, done)
    expect(node.run()).toEqual(['barrier', 'done'])
  })

  test('an empty password is refused without a read barrier', () => {
    const node = new ScriptedNode()
    const { connection, done } = node.connect()
    connection.login.authenticate('PLAIN', { user: 'guest', password: '' }, done)
    expect(node.run()).toEqual([refusal(invalid('guest'))])
  })

  test.each([
    ['PLAIN', 'guest', 'malformedResponse: PLAIN', true],
    ['EXTERNAL', '', 'unknownMechanism: EXTERNAL', true],
    ['AMQPLAIN', '\x05LOGINt\x01\x08PASSWORDt\x01', 'AMQPLAIN: LOGIN and PASSWORD have to be longstr', false],
  ])('an unusable response to %s is refused', (mechanism, response, reason, delaysClose) => {
    const node = new ScriptedNode({ authMechanisms: ['PLAIN', 'AMQPLAIN', 'EXTERNAL'] })
    const { connection, done } = node.connect()
    connection.login.authenticateSasl(mechanism, Buffer.from(response), done)
    expect(node.run()).toEqual([{ kind: 'loginRefused', mechanism, reason, delaysClose }])
    expect(connection.facts()).toMatchObject({ authMechanism: mechanism, user: '' })
  })

  test('over TLS, EXTERNAL logs in the user of the certificate', () => {
    const node = new ScriptedNode({ authMechanisms: ['EXTERNAL'] })
    const { connection, done } = node.connect(withTls({ userName: 'guest' }))
    connection.login.authenticateSasl('EXTERNAL', Buffer.alloc(0), done)
    expect([node.run(), connection.facts().user]).toEqual([['done'], 'guest'])
  })

  test.each([
    [undefined, 'connection peer presented no TLS (x.509) certificate'],
    [{}, 'no name found'],
  ])('a login with the certificate %j is refused', (peer, reason) => {
    const node = new ScriptedNode()
    const { connection, done } = node.connect(withTls(peer))
    connection.login.authenticateByCertificate(done)
    expect(node.run()).toEqual([refusal(`EXTERNAL login refused: ${reason}`, { mechanism: 'EXTERNAL' })])
  })

  test('a client inside the process needs no password, but only under its own name', () => {
    const node = new ScriptedNode()
    const insider = { name: 'shovel', tags: [], permissions: UNRESTRICTED }
    for (const user of ['shovel', 'guest']) {
      const { connection, done } = node.connect({ transport: { insider } })
      connection.login.authenticate('PLAIN', { user, password: '' }, done)
    }
    expect(node.run()).toEqual(['done', refusal(invalid('guest'))])
  })

  test('a trusted user needs no password, but only under its own name, and is no administrator', () => {
    const node = new ScriptedNode()
    const [own, other] = ['guest', 'ann'].map((trustedUser) => node.connect({ transport: { trustedUser } }))
    for (const { connection, done } of [own, other])
      connection.login.authenticate('PLAIN', { user: 'guest', password: 'x' }, done)
    expect(node.run()).toEqual(['done', 'barrier', refusal(invalid('guest'))])
    own.connection.openSession('/', () => {})
    node.run()
    expect(own.connection.session.principal.tags).toEqual([])
  })

  test('a relayed connection from a loopback address is refused for loopback users only', () => {
    const node = new ScriptedNode()
    node.service.addUser('ann')
    for (const user of ['ann', 'guest']) {
      const { connection, done } = node.connect({ transport: { isRelayed: true } })
      connection.login.authenticate('PLAIN', { user, password: user }, done)
    }
    expect(node.run()).toEqual(['done', refusal(expect.stringMatching(/only connect via localhost, not through an/))])
  })

  test('a user who was authenticated over HTTP is listed with that mechanism', () => {
    const { connection } = new ScriptedNode().connect()
    connection.login.assumeUser('Basic', { name: 'ann', tags: [] })
    expect(connection.facts()).toMatchObject({ user: 'ann', authMechanism: 'Basic' })
  })
})

describe('new credentials', () => {
  test.each([
    ['the same password', plain('guest'), [{ done: [true] }]],
    ['a wrong password', plain('guest', 'wrong'), ['barrier', refusal(invalid('guest'))]],
    ['another user', plain('ann'), [{ done: [false] }]],
  ])('a reauthentication with %s keeps the user', (_, response, effects) => {
    const node = new ScriptedNode()
    node.service.addUser('ann')
    const { connection, done } = node.open()
    connection.login.reauthenticate(response, done)
    expect([node.run(), connection.facts().user]).toEqual([effects, 'guest'])
  })

  test('a token is renewed under the name of the login or the name in the token, unless it is malformed', () => {
    const node = new ScriptedNode()
    const renew = (secret: string, done) => done(secret === 'expired' ? 'token expired' : undefined)
    const value = { name: 'subject', tags: [], permissions: { ...UNRESTRICTED, renew } }
    node.context.logins = { logIn: (_attempt, done) => done({ ok: true, value }) }
    const { connection, done } = node.open('claimed')
    for (const response of [plain('claimed'), plain('subject'), plain('subject', 'expired'), Buffer.from('x')])
      connection.login.reauthenticate(response, done)
    expect(node.run()).toMatchObject([
      { done: [true] },
      { done: [true] },
      { kind: 'secretRefused', reason: 'token expired' },
      { kind: 'loginRefused', reason: 'malformedResponse: PLAIN' },
    ])
  })

  test.each([
    ['renewSecret', 'any', 'done'],
    ['reauthenticate', plain('guest'), { done: [true] }],
  ])('%s ends the consumers whose permission has been revoked', (method, secret, answer) => {
    const node = new ScriptedNode()
    node.declare()
    const client = node.open()
    client.subscribe()
    node.run()
    node.service.permit('guest', { read: '' })
    client.connection.login[method](secret, client.done)
    expect(node.run()).toMatchObject([answer, 'q: cancel t', { aborted: { kind: 'accessRevoked' } }, 'q: hand over t'])
  })

  test('the backend is not asked about a closed connection', () => {
    const node = new ScriptedNode()
    node.useBackend({ refresh: () => node.effects.push('refreshed') })
    const { connection } = node.open()
    connection.recheckPermissions()
    connection.close()
    connection.recheckPermissions()
    expect(node.run()).toEqual(['refreshed'])
  })
})

describe('opening a session', () => {
  test('a vhost that does not exist is refused, although the backend allows it', () => {
    const node = new ScriptedNode()
    node.useBackend()
    node.connect().open('ann', 'missing')
    expect(node.run()).toEqual(['barrier', { kind: 'noSuchVhost', vhost: 'missing' }])
  })

  test('the transport is notified of the login, and each connection event is published once', () => {
    const node = new ScriptedNode()
    const { connection } = node.connect({ transport: { loggedIn: () => node.effects.push('logged in') } }).open()
    expect(node.run()).toEqual(['logged in'])
    for (const isOpen of [true, false, false]) connection.announce(isOpen)
    expect(node.events.slice(1)).toEqual(['connection.created', 'channel.created', 'connection.closed'])
  })

  test('an MQTT connection is not announced before its protocol does so', () => {
    const node = new ScriptedNode()
    const client = node.connect()
    client.connection.mqtt = { clientId: 'c' }
    client.open()
    expect(node.events.slice(1)).toEqual(['channel.created'])
  })
})

describe('waiting', () => {
  function start() {
    const node = new ScriptedNode()
    const note = (effect: string) => () => node.effects.push(effect)
    const transport = { pauseReading: note('pause'), resumeReading: note('resume') }
    return { node, ...node.connect({ transport, sink: { holdInput: note('hold'), resumeInput: note('continue') } }) }
  }

  test('input is held until the action has run, and an exception in it closes only this connection', () => {
    const { node, connection } = start()
    const cause = new Error('bug')
    connection.wait(
      (resume) => node.time.soon(resume),
      () => {
        throw cause
      },
    )
    expect(node.run()).toEqual(['hold', 'pause', 'resume', { kind: 'internal', cause }, 'continue'])
  })

  test('a login has no outcome if the connection closes during its read barrier', () => {
    const { node, connection, done } = start()
    connection.login.authenticate('PLAIN', { ...GUEST, password: 'wrong' }, done)
    connection.close(done)
    expect(node.run()).toEqual(['hold', 'pause', 'barrier', 'done', 'resume'])
  })
})

describe('input', () => {
  test("a WebSocket's incomplete message is charged, and all memory is released with the connection", () => {
    const node = new ScriptedNode()
    const { connection, transport } = node.open()
    const charged = [100, 250, 40].map((bytes) => {
      transport.pendingInputBytes = bytes
      connection.inputHandled(1)
      return node.memory.shares.input.bytes
    })
    expect([charged, node.take()]).toEqual([[100, 250, 40], Array(3).fill('guard checked')])
    connection.input.append(Buffer.alloc(10), 0, 10)
    connection.reading.requestBegun()
    expect(node.guarded).toEqual(new Set([connection]))
    connection.release()
    const { totalBytes, leakedBytes } = node.memory
    expect([totalBytes, leakedBytes, node.guarded.size, connection.reading.isPaused]).toEqual([0, 0, 0, false])
  })

  test('memory that a protocol has not released does not use up a share', () => {
    const node = new ScriptedNode()
    const { connection } = node.connect()
    connection.account.take('input', 7)
    connection.release()
    expect([node.memory.totalBytes, node.memory.leakedBytes]).toEqual([0, 7])
  })

  test.each([
    [INPUT_ALLOWANCE_BYTES, 'open', false],
    [INPUT_ALLOWANCE_BYTES + 1, 'open', true],
    [INPUT_ALLOWANCE_BYTES + 1, 'closed', false],
  ])('during an alarm, %i pending bytes block a connection that is %s: %s', (bytes, state, isBlocked) => {
    const node = new ScriptedNode()
    const { connection, transport, session } = node.open()
    node.context.alarms.set('memory', true)
    if (state === 'closed') connection.close()
    transport.pendingInputBytes = bytes
    connection.inputHandled(1)
    expect(session.isBlocked).toBe(isBlocked)
  })

  test('after a small read, the responses are sent before the turn ends', () => {
    const node = new ScriptedNode()
    const { connection } = node.open()
    node.context.turn.outboxDirty({ isFlushScheduled: false, flush: () => node.effects.push('sent') })
    connection.inputHandled(10)
    expect(node.take()).toEqual(['guard checked', 'sent'])
  })
})

describe('facts', () => {
  test('a connection is named after its socket, or after its node if it has none', () => {
    const node = new ScriptedNode()
    const clients = [node.connect(), node.connect({ transport: { facts: { ...SOCKET, peerPort: 0 } } })]
    expect(clients.map(({ connection }) => connection.facts())).toMatchObject([
      { name: '127.0.0.1:1 -> 127.0.0.1:2', connectedAtMs: node.time.wallMs() },
      { name: '<rabbit@a.1.2.0>' },
    ])
  })

  test.each([
    [false, 'MQTT', 'MQTT'],
    [true, 'MQTT', 'Web MQTT'],
    [true, undefined, undefined],
  ])('with isWebSocket %s, the protocol %s is listed as %s', (isWebSocket, protocol, listed) => {
    const client = new ScriptedNode().connect({ transport: { facts: { ...SOCKET, isWebSocket } } })
    client.protocolFacts.protocol = protocol
    expect(client.connection.facts().protocol).toBe(listed)
  })

  test('the state shows flow control and alarms while the protocol is running', () => {
    const node = new ScriptedNode()
    const { connection, session, protocolFacts } = node.open()
    const states = [
      () => {},
      () => session.waitAtGate(new FlowGate()),
      () => node.context.alarms.set('disk', true),
      () => session.holdsPublishes(),
      () => Object.assign(protocolFacts, { state: 'closing' }),
    ].map((change) => {
      change()
      return connection.facts().state
    })
    expect(states).toEqual(['running', 'flow', 'blocking', 'blocked', 'closing'])
  })
})
