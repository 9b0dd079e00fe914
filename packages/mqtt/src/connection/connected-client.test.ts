import { NodeMemory } from '@warren/resources'
import { describe, expect, test, vi } from 'vitest'
import { RecordedOutput, readerOf, reasonOf } from '../../test-support/packet-fields.ts'
import { Reason } from '../codec/mqtt-error.ts'
import {
  DISCONNECT,
  PINGREQ,
  PUBACK,
  PUBCOMP,
  PUBLISH,
  PUBREC,
  PUBREL,
  SUBSCRIBE,
  UNSUBSCRIBE,
} from '../codec/packet-types.ts'
import { ConnectedClient } from './connected-client.ts'
import { DEFAULT_MQTT_CONFIG } from './mqtt-config.ts'
import { SharedState } from './shared-state.ts'

const PUBLISH_QOS1 = PUBLISH | 2

/** The session knows no packet id, grants every subscription, and fails to remove any. */
function open(given = {}) {
  const terms = { version: 5, clientId: 'device', packetBytesMax: 1_000, wantsProblemInformation: true, ...given }
  const shared = new SharedState({ ...DEFAULT_MQTT_CONFIG, disconnectOnUnauthorized: false })
  const [output, failures, contents] = [new RecordedOutput(), [], []]
  const host = { output, accepted: () => {}, disconnected: () => {}, failed: ({ reason }) => failures.push(reason) }
  const session = {
    publish: (source, start, end) => contents.push(Buffer.from(source.subarray(start, end))),
    received: () => false,
    release: (_packetId, done) => done(false),
    subscribe: vi.fn((all, done) => done(all.map(({ qos }) => qos))),
    unsubscribe: (_filters, done) => done(['failed']),
    close: vi.fn(),
  }
  const account = new NodeMemory().open()
  const client = new ConnectedClient(
    shared,
    host,
    terms,
    { extension: () => ({ open: () => session }) },
    { account, record() {} },
  )
  const receive = (first: number, ...fields) => reasonOf(() => client.receive(first, readerOf(fields)))
  return { client, session, account, output, failures, contents, receive }
}

test.each([
  ['a PINGREQ with a body', 5, [PINGREQ, 0]],
  ['a PUBREL of MQTT 3.1.1 with the DUP flag', 4, [PUBREL | 8, 0, 1]],
  ['a packet of MQTT 3.1 with a reserved type', 3, [0]],
])('%s is malformed', (_, version, packet) => {
  expect(open({ version }).receive(...packet)).toBe(Reason.malformedPacket)
})

test.each([
  [{ version: 4, isBridge: true }, false, true],
  [{ version: 5 }, true, true],
  [{ version: 5 }, false, false],
  [{ version: 4 }, true, false],
])('a message names its publisher only if No Local may apply: %j, session present %s', (terms, isPresent, isNamed) => {
  const { client, contents, receive } = open(terms)

  client.opened(isPresent)
  receive(PUBLISH, 't', 0)

  expect(contents[0].includes('device')).toBe(isNamed)
})

test.each([
  [0, false],
  [4, true],
])('after a SUBSCRIBE with the options %i, messages name their publisher: %s', (options, isNamed) => {
  const { contents, receive } = open()

  receive(SUBSCRIBE, 0, 1, 0, 't', options)
  receive(PUBLISH, 't', 0)

  expect(contents[0].includes('device')).toBe(isNamed)
})

describe('a client of MQTT 3.1.1', () => {
  test.each(['accepted', 'unroutable'])('gets a PUBACK without a reason code for an %s message', (outcome) => {
    const { client, output, receive } = open({ version: 4 })
    receive(PUBLISH, 't')
    receive(PUBLISH_QOS1, 't', 0, 7)

    client.published(7, outcome)

    expect(output.bytes).toEqual([PUBACK, 2, 0, 7])
  })

  test('is disconnected without PUBACK for a message that exceeds a quota', () => {
    const { client, output, failures, receive } = open({ version: 4 })
    receive(PUBLISH_QOS1, 't', 0, 7)

    client.published(7, { kind: 'overQuota', limit: 'full' })

    expect(failures).toEqual([Reason.quotaExceeded])
    expect(output.bytes).toEqual([])
  })

  test('gets a PUBCOMP without a reason code for an unknown packet id', () => {
    const { output, receive } = open({ version: 4 })

    receive(PUBREL, 0, 7)

    expect(output.bytes).toEqual([PUBCOMP, 2, 0, 7])
  })

  test('is disconnected if its UNSUBSCRIBE fails', () => {
    const { failures, receive } = open({ version: 4 })

    receive(UNSUBSCRIBE, 0, 1, 't')

    expect(failures).toEqual([Reason.unspecifiedError])
  })
})

test.each([
  [{ kind: 'internalExchange', name: 'x', exchange: 'x', vhost: '/' }, []],
  [{ kind: 'messageTooLarge', bytes: 2, max: 1 }, [Reason.packetTooLarge]],
])(
  'without disconnect_on_unauthorized, only other refusals of a QoS 0 message end the connection: %j',
  (error, reasons) => {
    const { client, failures } = open({ version: 4 })

    client.publishRefused(0, error)

    expect(failures).toEqual(reasons)
  },
)

test('an UNSUBACK of MQTT 5.0 reports a failure', () => {
  const { output, receive } = open()

  receive(UNSUBSCRIBE, 0, 1, 0, 't')

  expect(output.packets()).toMatchObject([{ cmd: 'unsuback', granted: [Reason.unspecifiedError] }])
})

test('a PUBREC with an error gets no PUBREL', () => {
  const { output, receive } = open()

  receive(PUBREC, 0, 7, Reason.unspecifiedError)

  expect(output.bytes).toEqual([])
})

test.each([
  [6, []],
  [5, [Reason.packetTooLarge]],
])('a SUBACK of 6 bytes under a Maximum Packet Size of %i causes the failures %j', (packetBytesMax, reasons) => {
  const { failures, receive } = open({ packetBytesMax })

  receive(SUBSCRIBE, 0, 1, 0, 't', 0)

  expect(failures).toEqual(reasons)
})

test.each([
  [true, Reason.success],
  [false, Reason.protocolError],
])('DISCONNECT may set a session expiry only if CONNECT has set one (%s)', (hasAskedForExpiry, reason) => {
  expect(open({ hasAskedForExpiry }).receive(DISCONNECT, 0, 5, 0x11, 0, 0, 0, 60)).toBe(reason)
})

test('a DISCONNECT without properties discards the will and keeps the session expiry', () => {
  const { session, receive } = open()

  receive(DISCONNECT)

  expect(session.close).toHaveBeenCalledWith(false, undefined)
})

test.each([
  [255, 0],
  [256, 256],
])('the alias of a topic of %i bytes is charged %i bytes until the connection closes', (length, bytes) => {
  const { client, account, receive } = open()

  receive(PUBLISH, 't'.repeat(length), 3, 0x23, 0, 1)
  expect(account.bytesOf('subscription')).toBe(bytes)

  client.close()
  expect(account.bytesOf('subscription')).toBe(0)
})

test('an alias that exceeds the memory limit is refused', () => {
  const { account, receive } = open()
  account.node.setLimit('subscription', 1)

  expect(receive(PUBLISH, 't'.repeat(60_000), 3, 0x23, 0, 1)).toBe(Reason.quotaExceeded)
})
