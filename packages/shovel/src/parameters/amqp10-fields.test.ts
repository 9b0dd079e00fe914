import { Property, stringValue, symbolValue } from '@warren/amqp10-codec'
import { expect, test } from 'vitest'
import { shovelJson, TO_ADDRESS } from '../../test-support/peers/shovel-setup.ts'
import { readAmqp10Target } from './amqp10-fields.ts'
import { shovelFaults } from './shovel-parameter.ts'

const errorsOf = (changes: object) =>
  shovelFaults('s', JSON.parse(shovelJson({ ...TO_ADDRESS, ...changes })), () => undefined).map(({ reason }) => reason)

test.each([
  { 'dest-properties': { creation_time: 0, group_sequence: 0xffffffff } },
  { 'dest-properties': [], 'dest-message-annotations': [] },
  { 'dest-application-properties': { text: 'a', count: 1, flag: true, nothing: null } },
])('a destination with %j is valid', (changes) => {
  expect(errorsOf(changes)).toEqual([])
})

test.each([
  [{ 'dest-properties': { group_sequence: 2 ** 32 } }, 'should be an integer from 0 to 4294967295'],
  [{ 'dest-properties': { creation_time: 1.5 } }, 'should be an integer'],
  [{ 'dest-address': 5 }, 'should be binary'],
  [{ 'dest-message-annotations': '' }, 'should be a map'],
  [{ 'dest-message-annotations': [1] }, 'should be a map'],
])('a destination with %j is invalid', (changes, text) => {
  expect(errorsOf(changes)).toEqual([expect.stringContaining(text)])
})

test('an address has at most 4096 bytes', () => {
  expect(errorsOf({ 'dest-address': 'a'.repeat(4096) })).toEqual([])
  expect(errorsOf({ 'dest-address': 'a'.repeat(4097) })).toEqual(['dest-address should have 1 to 4096 bytes'])
})

test.each([
  ['subject', 's', Property.subject, stringValue('s')],
  ['content_type', 't', Property.contentType, symbolValue('t')],
  ['user_id', 'ann', Property.userId, { type: 'binary', value: Buffer.from('ann') }],
  ['creation_time', 5, Property.creationTime, { type: 'timestamp', value: 5 }],
  ['group_sequence', 5, Property.groupSequence, { type: 'uint', value: 5 }],
])('the property %s has the type of AMQP 1.0 §3.2.4', (name, given, field, value) => {
  expect([...readAmqp10Target({ 'dest-properties': { [name]: given } }).properties]).toEqual([[field, value]])
})

test.each([
  ['a', 'string'],
  [true, 'boolean'],
  [5, 'long'],
  [1.5, 'double'],
  [null, 'null'],
])('the application property %j has the type %s', (value, type) => {
  const { applicationProperties } = readAmqp10Target({ 'dest-application-properties': { name: value } })
  expect(applicationProperties).toEqual([[stringValue('name'), { type, value: value ?? undefined }]])
})
