import { expect, test } from 'vitest'
import { readerOf, reasonOf } from '../../test-support/packet-fields.ts'
import { MessageView } from './message-view.ts'
import { Reason } from './mqtt-error.ts'
import { PUBLISH } from './packet-types.ts'

test.each([
  ['cannot give an alias to a topic with a wildcard', 5, ['a/#', 3, 0x23, 0, 1], Reason.topicNameInvalid],
  ['cannot have an empty response topic', 5, ['t', 3, 0x08, ''], Reason.protocolError],
  ['cannot have a wildcard in its response topic', 5, ['t', 4, 0x08, '+'], Reason.protocolError],
  ['may have a payload that begins with a wildcard', 4, ['t', '#'.charCodeAt(0)], Reason.success],
  ['may have 255 separators in its topic', 4, ['a/'.repeat(255)], Reason.success],
  ['cannot have 256 separators in its topic', 4, ['./'.repeat(128)], Reason.topicNameInvalid],
])('a PUBLISH %s', (_, version, fields, reason) => {
  expect(reasonOf(() => new MessageView().readPublish(PUBLISH, readerOf(fields), version))).toBe(reason)
})
