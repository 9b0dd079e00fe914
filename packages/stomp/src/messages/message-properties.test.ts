import { longstr, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { headersOf } from '../../test-support/single-node.ts'
import { propertiesOf, propertyLines } from './message-properties.ts'

test('the headers of the frame itself give a message no properties', () => {
  expect(propertiesOf(headersOf({ destination: 'q', receipt: 1 }), undefined)).toEqual({})
})

test('the name of a header may have 255 bytes', () => {
  const withName = (name) => propertiesOf(headersOf({ [name]: 'value' }), undefined)

  expect(withName('n'.repeat(255)).headers).toHaveLength(1)
  expect(() => withName('é'.repeat(128))).toThrow('exceeds 255 bytes')
})

test.each([
  ['q', '/reply-queue/q'],
  ['topic://t', 'topic://t'],
])('the reply address %s is delivered as %s', (replyTo, shown) => {
  expect(propertyLines({ replyTo }, '1.0')).toBe(`reply-to:${shown}\n`)
})

test.each([
  { name: 'CC', value: { type: 'array', value: [longstr('key')] } },
  { name: '', value: longstr('text') },
  { name: 'not-utf8', value: { type: 'longstr', value: '\uFFFD', bytes: Buffer.of(0xff) } },
])('the header $name is not delivered', (header) => {
  expect(propertyLines({ headers: [header] }, '1.2')).toBe('')
})

test('64-bit integers in an array or a table are delivered exactly', () => {
  const headers = plainToTable({ ids: [2n ** 53n + 1n, { id: -(2n ** 63n) }] })

  expect(propertyLines({ headers }, '1.0')).toBe('ids:[9007199254740993,{"id":-9223372036854775808}]\n')
})
