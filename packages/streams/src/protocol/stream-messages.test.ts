import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { simpleEntry } from '../../test-support/stream-fakes.ts'
import { readEnvelope } from './stream-messages.ts'

const recordOf = (changes = {}) => simpleEntry(JSON.stringify({ uid: 7, epoch: 1, body: { kind: 'ack' }, ...changes }))

test.each([{ uid: '7' }, { epoch: 1.5 }])('an envelope with %j is refused', (changes) => {
  const record = recordOf(changes)
  expect(readEnvelope(record, 0, record.length)).toEqual(fail('no address'))
})

test('an envelope is not read beyond the end of its record', () => {
  const record = recordOf()
  expect(readEnvelope(record, 0, record.length - 1)).toEqual(fail('truncated'))
})
