import { expect, test } from 'vitest'
import { readerOf, reasonOf } from '../../test-support/packet-fields.ts'
import { MessageView } from './message-view.ts'
import { PUBLISH } from './packet-types.ts'

test.each([
  ['cannot give an alias to a topic with a wildcard', 5, ['a/#', 3, 0x23, 0, 1], 0x90],
  ['cannot have an empty response topic', 5, ['t', 3, 0x08, ''], 0x82],
  ['cannot have a wildcard in its response topic', 5, ['t', 4, 0x08, '+'], 0x82],
  ['may have a payload that begins with a wildcard', 4, ['t', '#'.charCodeAt(0)], 0],
  ['may have 255 separators in its topic', 4, ['a/'.repeat(255)], 0],
  ['cannot have 256 separators in its topic', 4, ['./'.repeat(128)], 0x90],
])('a PUBLISH %s', (_, version, fields, reason) => {
  expect(reasonOf(() => new MessageView().readPublish(PUBLISH, readerOf(fields), version))).toBe(reason)
})
