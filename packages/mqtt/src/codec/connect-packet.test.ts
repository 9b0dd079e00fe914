import { expect, test } from 'vitest'
import { readerOf, reasonOf } from '../../test-support/packet-fields.ts'
import { readConnect, readProtocolLevel } from './connect-packet.ts'
import { Reason } from './mqtt-error.ts'

test.each([
  ['MQTT', 3],
  ['MQIsdp', 4],
  ['MQIsdp', 5],
  ['MQTT', 0x85],
])('the protocol %s has no level %i', (name, level) => {
  expect(
    reasonOf(() => readProtocolLevel(readerOf([name, level]))),
    'Unsupported Protocol Version',
  ).toBe(0x84)
})

test.each([
  ['of MQTT 5.0 may have a password without a user name', 5, 0x40, [0, 'id', 'secret'], Reason.success],
  ['of MQTT 3.1 may have will flags without a will', 3, 0x28, ['id'], Reason.success],
  ['may have authentication data with a method', 5, 0, [8, 0x15, 'm', 0x16, 'd', 'id'], Reason.success],
  ['cannot have authentication data without a method', 5, 0, [4, 0x16, 'd', 'id'], Reason.protocolError],
  ['cannot have a wildcard in the topic of its will', 4, 0x04, ['id', 'a/+', 'offline'], Reason.topicNameInvalid],
])('a CONNECT %s', (_, version, flags, fields, reason) => {
  expect(reasonOf(() => readConnect(readerOf([flags, 0, 60, ...fields]), version))).toBe(reason)
})
