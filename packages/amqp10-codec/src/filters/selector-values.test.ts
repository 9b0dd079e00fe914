import { expect, test } from 'vitest'
import {
  annotations,
  application,
  binary,
  carrying,
  data,
  encode,
  header,
  hex,
  MALFORMED_LIST,
  map,
  NULL,
  properties,
  scanned,
  section,
  table,
} from '../../test-support/messages.ts'
import * as Descriptor from '../values/descriptors.ts'
import { parseJmsSelector, selects } from './jms-selector.ts'
import { SelectorValues } from './selector-values.ts'

const isSelected = (text, message = data()) => selects(parseJmsSelector(text).value, scanned(message))
const DECIMAL = { type: 'decimal', scale: 1, value: 15 }

test.each([
  [
    'an annotation precedes a property',
    `"x-a" = 'first'`,
    encode(annotations({ 'x-a': 'first' }), application({ 'x-a': 'second' })),
  ],
  ['an annotation without x- is ignored', 'a IS NULL', annotations({ a: 'b' })],
  ['a binary key is ignored', 'a IS NULL', section(Descriptor.APPLICATION_PROPERTIES, map(binary('a'), 'b'))],
  ['a carried header is found', 'a = 1.5', annotations(carrying({ headers: table({ a: DECIMAL }) }))],
  [
    'a property precedes a carried header',
    "a = 'own'",
    encode(annotations(carrying({ headers: table({ a: DECIMAL }) })), application({ a: 'own' })),
  ],
  ['a malformed carried header is null', 'a IS NULL', annotations(carrying(hex('2000 00000008 0161 41 00000001 3f')))],
  ['a malformed list is not null', 'a IS NOT NULL', application({ a: MALFORMED_LIST })],
  ['a priority that is not a number is the default', 'JMSPriority = 4', header(NULL, 'high')],
  ['an id of an invalid type is null', 'JMSMessageID IS NULL', properties({ messageId: hex('74 00000001') })],
])('however many identifiers a selector has, %s', (_, selector, message) => {
  const others = Array.from({ length: 10 }, (_, index) => `other${index} IS NULL`)

  expect(isSelected(selector, message)).toBe(true)
  expect(isSelected([...others, selector].join(' AND '), message)).toBe(true)
})

test('an identifier is decoded once for each message', () => {
  const sections = scanned(data())
  SelectorValues.of(sections).operand('a', () => 'first')
  expect(SelectorValues.of(sections).operand('a', () => 'second')).toBe('first')

  sections.scan(sections.buffer, 0, sections.end)
  expect(SelectorValues.of(sections).operand('a', () => 'second')).toBe('second')
})
