import { NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import { messageEntry } from '../../../test-support/messages/test-memory.ts'
import { KIND_MESSAGE, LAYOUT_1, viewOf } from '../entries/entry.ts'
import { Page } from '../segments/page.ts'
import { Format1Messages } from './format-1-messages.ts'

test('a format 1 message keeps its targets and content, and gets a head with the given arrival time', () => {
  const expected = messageEntry(
    [
      [7, 1],
      [8, 5],
    ],
    106,
  )
  const old = Buffer.concat([Buffer.alloc(LAYOUT_1.targets), expected.subarray(12, 52), Buffer.alloc(40, 'x')])
  old.writeUInt32BE(old.length)
  old.writeUInt8(KIND_MESSAGE, LAYOUT_1.kind)
  old.writeUInt16BE(2, LAYOUT_1.count)
  const file = Buffer.concat([Buffer.alloc(100), old])
  const takeContent = (message, source, start, end) => message.begin(source, start, end, true, end - start, 0, NO_TTL)
  const messages = new Format1Messages(takeContent, 1)

  const page = new Page(Buffer.alloc(messages.entryBytes(file, viewOf(file), 100)), undefined)
  messages.copy(file, viewOf(file), 100, page)

  expect(page.buffer).toEqual(expected)
})
