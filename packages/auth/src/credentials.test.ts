import { ByteWriter, encodeEntry, plainToTable } from '@warren/codec'
import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { readCredentials } from './credentials.ts'

function amqplain(fields): Buffer {
  const writer = new ByteWriter()
  for (const entry of plainToTable(fields)) encodeEntry(entry, writer)
  return writer.toBuffer()
}

test.each(['al\0secret', 'admin\0al\0secret', '\0al', '\0al\0secret\0', ''])(
  'the PLAIN response %j is malformed',
  (response) => {
    expect(readCredentials('PLAIN', Buffer.from(response))).toEqual(
      fail({ kind: 'malformedResponse', mechanism: 'PLAIN' }),
    )
  },
)

test.each([
  ['no login', amqplain({ PASSWORD: 'secret' }), 'malformedResponse'],
  ['no password', amqplain({ LOGIN: 'al' }), 'malformedResponse'],
  ['a truncated password', amqplain({ LOGIN: 'al', PASSWORD: 'secret' }).subarray(0, -1), 'malformedResponse'],
  ['a numeric login', amqplain({ LOGIN: 1, PASSWORD: 'secret' }), 'wrongFieldType'],
  ['a numeric password', amqplain({ LOGIN: 'al', PASSWORD: 1 }), 'wrongFieldType'],
])('an AMQPLAIN response with %s is refused', (_, response, kind) => {
  expect(readCredentials('AMQPLAIN', response)).toEqual(fail({ kind, mechanism: 'AMQPLAIN' }))
})
