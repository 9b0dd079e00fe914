import { bool, longstr } from '@warren/codec'
import { expect, test } from 'vitest'
import { table, typed } from '../../test-support/messages.ts'
import { NULL_VALUE, stringValue, symbolValue } from '../values/value.ts'
import { deathsAnnotation, deathsHeader } from './deaths.ts'

const KEYS = typed('array', [longstr('a'), bool(true)])

test.each([
  ['count', typed('long', 0), typed('ulong', 0)],
  ['count', typed('long', -1), typed('long', -1)],
  ['reason', longstr('expired'), symbolValue('expired')],
  ['reason', typed('long', 1), typed('long', 1)],
  ['queue', longstr('100'), stringValue('100')],
  ['original-expiration', longstr('315360000000'), stringValue('315360000000')],
  ['original-expiration', typed('long', 1), typed('long', 1)],
  ['routing-keys', KEYS, typed('array', [stringValue('a')])],
  ['routing-keys', longstr('a'), stringValue('a')],
  ['other', KEYS, typed('list', [stringValue('a'), typed('boolean', true)])],
])("the field %s = %j of x-death gets RabbitMQ's type only if that can hold it", (name, value, expected) => {
  const deaths = typed('array', [typed('table', [{ name, value }])])

  expect(deathsAnnotation(deaths)).toEqual(typed('array', [typed('map', [[symbolValue(name), expected]])]))
})

test('an element of x-death that is not a table is omitted', () => {
  expect(deathsAnnotation(KEYS)).toEqual(typed('array', []))
})

test('x-opt-deaths may be a list, of which only the maps count', () => {
  const deaths = typed('list', [NULL_VALUE, typed('map', [[symbolValue('queue'), stringValue('q')]])])

  expect(deathsHeader(deaths)).toEqual(typed('array', [typed('table', table({ queue: 'q' }))]))
})
