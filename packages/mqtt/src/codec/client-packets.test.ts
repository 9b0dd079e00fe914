import { expect, test } from 'vitest'
import { readerOf, reasonOf } from '../../test-support/packet-fields.ts'
import { readAckReason, readDisconnect, readSubscribe, readUnsubscribe } from './client-packets.ts'
import { Reason } from './mqtt-error.ts'
import { PUBACK, PUBREL } from './packet-types.ts'

test.each([
  ['a PUBACK may omit its reason code', PUBACK, 5, [], Reason.success],
  ['a PUBACK may omit its properties', PUBACK, 5, [0x10], Reason.success],
  ['a PUBACK of MQTT 3.1.1 has no reason code', PUBACK, 4, [0], Reason.malformedPacket],
  ['a PUBREL may report an unknown packet id', PUBREL, 5, [0x92], Reason.success],
  ['a PUBREL cannot have a reason code of PUBACK', PUBREL, 5, [0x10], Reason.protocolError],
])('%s', (_, first, version, fields, reason) => {
  expect(reasonOf(() => readAckReason(first, readerOf(fields), version))).toBe(reason)
})

test.each([
  ['may omit its reason code', 5, [], Reason.success],
  ['may omit its properties', 5, [4], Reason.success],
  ['of MQTT 3.1.1 must be empty', 4, [0], Reason.malformedPacket],
])('a DISCONNECT %s', (_, version, fields, reason) => {
  expect(reasonOf(() => readDisconnect(readerOf(fields), version))).toBe(reason)
})

test.each([
  ['needs a valid filter', 'a/#/b', 0, Reason.topicFilterInvalid],
  ['cannot have the Retain Handling 3', 'a', 0x30, Reason.protocolError],
  ['may be shared', '$share/g/a', 0, Reason.success],
  ['cannot be shared and have No Local', '$share/g/a', 0x04, Reason.protocolError],
])('a subscription %s', (_, filter, options, reason) => {
  expect(reasonOf(() => readSubscribe(readerOf([0, 1, 0, filter, options]), 5))).toBe(reason)
})

test('a packet may have 10,000 filters', () => {
  expect(readUnsubscribe(readerOf([0, 1, ...Array(10_000).fill('a')]), 4).filters).toHaveLength(10_000)
})
