import { Reader } from '@warren/amqp10-codec'
import { describe, expect, test } from 'vitest'
import { fieldList } from '../../test-support/single-node.ts'
import { described, encode, symbol, typed } from '../../test-support/test-client.ts'
import { ABSENT, Disposition, Flow, Transfer } from './delivery-frames.ts'
import { Code, readFields } from './performatives.ts'

/** A payload follows the list, and must not be taken for a field. */
const readerOf = (fields) => new Reader().reset(encode(fields, 'payload'))
const stateOf = (state) => new Disposition().read(readerOf([true, 0, null, true, state])).state

describe.each([
  {
    name: 'transfer',
    Frame: Transfer,
    mandatory: 1,
    fields: [1, 2, Buffer.from('tag'), 0, true, true, null, described('accepted'), false, true],
  },
  {
    name: 'disposition',
    Frame: Disposition,
    mandatory: 2,
    fields: [true, 1, 2, true, described('modified', [true, true, { a: 1 }])],
  },
  { name: 'flow', Frame: Flow, mandatory: 2, fields: [1, 2, 3, 4, 5, 6, 7, 8, true, true] },
])('a $name', ({ Frame, mandatory, fields }) => {
  const counts = [...fields.keys()]

  test.each(counts.slice(mandatory))('with %i fields has nulls for the others, whatever frame preceded it', (count) => {
    const reused = new Frame().read(readerOf(fields))
    const withNulls = fields.map((field, at) => (at < count ? field : null))

    expect(reused.read(readerOf(fields.slice(0, count)))).toEqual(new Frame().read(readerOf(withNulls)))
  })

  test.each(counts.slice(0, mandatory))('with %i fields lacks a mandatory field', (count) => {
    expect(() => new Frame().read(readerOf(fields.slice(0, count)))).toThrow('a mandatory field is missing')
  })
})

test('a handle beyond 32 bits is a decode error', () => {
  expect(() => new Transfer().read(readerOf([typed('ulong', 2 ** 32)]))).toThrow('expected a uint')
})

test('a field that ends after its list is a decode error', () => {
  const reader = new Reader().reset(Buffer.from('c002015201', 'hex'))

  expect(() => new Transfer().read(reader)).toThrow('beyond its performative')
})

describe('a delivery state', () => {
  const ID = Buffer.of(0, 0, 0, 1)

  test('received is no outcome', () => {
    expect(stateOf(described('received', [0, 0])).outcome).toBe(ABSENT)
  })

  test.each([[[]], [[null, null, {}]]])('modified with the fields %j changes nothing', (fields) => {
    expect(stateOf(described('modified', fields))).toMatchObject({
      outcome: Code.modified,
      hasFailed: false,
      annotations: undefined,
    })
  })

  test.each([
    ['another described type', described('source')],
    ['a nested transaction', described('transactionalState', [ID, described('transactionalState', [ID])])],
  ])('cannot be %s', (_, state) => {
    expect(() => stateOf(state)).toThrow('unknown delivery state')
  })

  test.each([
    ['is missing', []],
    ['is a string', ['abcd']],
    ['has five bytes', [Buffer.of(0, 0, 0, 1, 0)]],
  ])('names the transaction 0, which is never issued, if its id %s', (_, fields) => {
    expect(stateOf(described('transactionalState', fields)).transactionId).toBe(0)
  })

  test('with unread fields does not shift the later fields of its transfer', () => {
    const fields = fieldList({ 0: 0, 7: described('received', [0, 0]), 9: true })

    expect(new Transfer().read(readerOf(fields)).isAborted).toBe(true)
  })
})

describe('the fields of a performative', () => {
  test('must be a list', () => {
    expect(() => readFields(readerOf('text'))).toThrow('expected a list')
  })

  test('must have their specified types', () => {
    expect(() => readFields(readerOf(['1'])).number(0)).toThrow('field 0 is of type string')
  })

  test('may give multiple symbols as a list', () => {
    expect(readFields(readerOf([[symbol('a'), symbol('b')]])).symbols(0)).toEqual(['a', 'b'])
  })
})
