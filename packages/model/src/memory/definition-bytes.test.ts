import { type FieldValue, longstr, type PlainTable, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { exchangeWith, QUORUM_TYPE, setParameter } from '../builders.arbitrary.ts'
import { bind, declareExchange, queueName, table, toQueue } from '../metadata.arbitrary.ts'
import { MQTT_OPTIONS_ARGUMENT } from '../routing/mqtt/subscription-bindings.ts'
import { subscriptionBindingBytes } from '../routing/mqtt/subscription-matcher.ts'
import { bindingBytes, exchangeBytes, parameterBytes, policyBytes, queueBytes } from './definition-bytes.ts'

const LONG = 'x'.repeat(2000)
const NO_FORMER = { names: [], declarations: [], original: [], reorderedAt: 0 }
const withText = (text: string) => plainToTable({ a: text })
const ofQueue = (facts: object) =>
  queueBytes({ name: queueName('q'), arguments: [], former: undefined, declaredBy: undefined, ...facts })
const ofField = (value: FieldValue) => ofQueue({ arguments: table({ a: value }) })
const ofPolicy = (facts: object) => policyBytes({ name: 'p', pattern: '', definition: {}, ...facts })
const ofBinding = (key: string, fields: PlainTable = {}) =>
  bindingBytes(bind('x', toQueue('q'), key, plainToTable(fields)))

test.each<[string, (text: string) => number]>([
  ['the name of a queue', (name) => ofQueue({ name })],
  ['the name of an argument', (name) => ofQueue({ arguments: plainToTable({ [name]: 1 }) })],
  ['a string argument', (text) => ofField(longstr(text))],
  ['a string that is not UTF-8', (text) => ofField({ type: 'longstr', value: '', bytes: Buffer.from(text) })],
  ['a binary argument', (text) => ofField({ type: 'binary', value: Buffer.from(text) })],
  ['a nested table', (text) => ofField({ type: 'table', value: withText(text) })],
  ['an item of an array', (text) => ofField({ type: 'array', value: [longstr(text)] })],
  ['an array', (text) => ofField({ type: 'array', value: Array.from(text, () => ({ type: 'void' })) })],
  ['a former declaration', (text) => ofQueue({ former: { ...NO_FORMER, declarations: [withText(text)] } })],
  ['the name of an exchange', (text) => exchangeBytes(declareExchange(text))],
  ['an exchange argument', (text) => exchangeBytes(exchangeWith('x', 'direct', { a: text }))],
  ['the source of a binding', (text) => bindingBytes(bind(text, toQueue('q')))],
  ['a binding key', (text) => ofBinding(text)],
  ['a binding argument', (text) => ofBinding('', { a: text })],
  ['the name of a policy', (name) => ofPolicy({ name })],
  ['the pattern of a policy', (pattern) => ofPolicy({ pattern })],
  ['a policy value', (text) => ofPolicy({ definition: { a: text, b: null } })],
  ['the name of a parameter', (text) => parameterBytes(setParameter('c', text))],
  ['the value of a parameter', (text) => parameterBytes(setParameter('c', 'n', text))],
  ['an MQTT filter', subscriptionBindingBytes],
])('the estimate covers the length of %s', (_, estimate) => {
  expect(estimate(LONG) - estimate('')).toBeGreaterThanOrEqual(LONG.length)
})

test('a binding key with # takes more memory than one with *', () => {
  expect(ofBinding('#')).toBeGreaterThan(ofBinding('*'))
})

test('an MQTT filter with a dot takes more memory, because it is indexed twice', () => {
  expect(subscriptionBindingBytes('a.b')).toBeGreaterThan(subscriptionBindingBytes('a/b'))
})

test('the arguments that all MQTT sessions share are not counted for each session', () => {
  const name = 'mqtt-subscription-c'

  expect(ofQueue({ name, arguments: plainToTable(QUORUM_TYPE) })).toBe(ofQueue({ name }))
})

test('only the bindings of MQTT subscriptions share their arguments', () => {
  expect(ofBinding('k', { [MQTT_OPTIONS_ARGUMENT]: 1 })).toBe(ofBinding('k'))
  expect(ofBinding('k', { a: 1 })).toBeGreaterThan(ofBinding('k'))
})

test('a valid selector adds its compiled form to the estimate', () => {
  const ofSelector = (text: string) => ofQueue({ arguments: plainToTable({ 'x-jms-selector': text }) })

  expect(ofSelector('a = 1')).toBeGreaterThan(ofSelector('a = ='))
})
