import { expect, test } from 'vitest'
import {
  annotations,
  application,
  binary,
  data,
  encode,
  footer,
  hex,
  list,
  map,
  NULL,
  scanned,
  section,
  typed,
} from '../../test-support/messages.ts'
import { Sections } from '../message/sections.ts'
import * as Descriptor from '../values/descriptors.ts'
import { entryHeader, hasEmptyBody, mayHaveHeader } from './entry-headers.ts'

test.each([
  ['the bytes of a binary', application({ id: binary('raw') }), 'raw'],
  ['all digits of a ulong', application({ id: typed('ulong', 2n ** 64n - 1n) }), '18446744073709551615'],
  ['all digits of a long', application({ id: typed('long', 1n - 2n ** 63n) }), '-9223372036854775807'],
  ['the encoding of a boolean', application({ id: hex('41') }), '\x41'],
  ['absent if only an annotation without x- has the name', annotations({ id: 'a' }), undefined],
  ['absent if the key is a binary', section(Descriptor.APPLICATION_PROPERTIES, map(binary('id'), 'a')), undefined],
  ['absent in a malformed message', encode(application({ id: 'a' }), hex('ff')), undefined],
])('the header of an entry is %s', (_, entry, expected) => {
  expect(entryHeader(entry, 0, entry.length, 'id', new Sections())?.toString('latin1')).toBe(expected)
})

test.each([
  ['the body', data('secret'), false],
  ['the body of a malformed message', encode(data('secret'), hex('ff')), true],
  ['the footer', encode(data(), footer({ secret: 'a' })), true],
  ['the last bytes of a message without a body', application({ a: 'secret' }), true],
])('a name counts as a possible header anywhere but in a valid body: %s', (_, entry, expected) => {
  expect(mayHaveHeader(entry, 0, entry.length, 'secret', new Sections())).toBe(expected)
})

test.each([
  ['a null value', true, section(Descriptor.AMQP_VALUE, NULL)],
  ['null data', true, section(Descriptor.DATA, NULL)],
  ['a string value', false, section(Descriptor.AMQP_VALUE, '')],
  ['a sequence', false, section(Descriptor.AMQP_SEQUENCE, list())],
  ['one byte of data', false, data('a')],
])('a body of %s is empty: %s', (_, expected, body) => {
  expect(hasEmptyBody(scanned(body))).toBe(expected)
})
