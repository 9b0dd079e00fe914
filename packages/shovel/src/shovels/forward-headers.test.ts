import { stringValue, symbolValue } from '@warren/amqp10-codec'
import { plainToTable, tableToPlain } from '@warren/codec'
import { expect, test } from 'vitest'
import {
  FROM_ADDRESS,
  FROM_EXCHANGE,
  STATIC_OPTIONS,
  shovelSettings,
  TO_EXCHANGE,
} from '../../test-support/peers/shovel-setup.ts'
import { readAmqp10Target } from '../parameters/amqp10-fields.ts'
import type { ShovelSettings } from '../parameters/shovel-parameter.ts'
import { amqp10Changes, propertiesRewriter } from './forward-headers.ts'

const HOP = { clusterName: 'local', vhost: '/', name: 's', sourceAddress: 'amqp://a', destinationAddress: 'amqp://b' }
const FORWARD = { 'dest-add-forward-headers': true }
const TIMESTAMP = { 'dest-add-timestamp-header': true }
const DYNAMIC = { 'shovel-type': 'dynamic', 'shovel-vhost': '/' }
const wallMs = () => 12_345

function headersAfter(settings: ShovelSettings) {
  const properties = propertiesRewriter(settings, HOP, wallMs)?.({ headers: plainToTable({ own: 1 }) })
  return tableToPlain(properties?.headers ?? [])
}

test('a shovel without changes needs no rewriter', () => {
  expect(propertiesRewriter(shovelSettings(), HOP, wallMs)).toBeUndefined()
})

test('fixed properties replace those of the message, and add no headers', () => {
  const rewrite = propertiesRewriter(shovelSettings({ 'dest-publish-properties': { app_id: 'new' } }), HOP, wallMs)
  expect(rewrite?.({ appId: 'old', type: 't' })).toEqual({ appId: 'new', type: 't' })
})

test('the timestamp header is in seconds', () => {
  expect(headersAfter(shovelSettings(TIMESTAMP))).toEqual({ own: 1, 'x-shovelled-timestamp': 12 })
})

test.each([
  ['queues', {}, undefined, { ...DYNAMIC, 'src-queue': 'in', 'dest-queue': 'out' }],
  [
    'exchanges',
    { ...FROM_EXCHANGE, ...TO_EXCHANGE },
    undefined,
    {
      ...DYNAMIC,
      'src-exchange': 'in-x',
      'src-exchange-key': 'in-key',
      'dest-exchange': 'out-x',
      'dest-exchange-key': 'out-key',
    },
  ],
  [
    'address of a static shovel',
    FROM_ADDRESS,
    STATIC_OPTIONS,
    { 'shovel-type': 'static', 'src-address': '/queues/in', 'dest-queue': 'out' },
  ],
])('x-shovelled names the %s', (_, changes, options, fields) => {
  const common = { 'shovelled-by': 'local', 'shovel-name': 's', 'src-uri': 'amqp://a', 'dest-uri': 'amqp://b' }
  const settings = { ...shovelSettings({ ...FORWARD, ...changes }), static: options }
  expect(headersAfter(settings)).toStrictEqual({ own: 1, 'x-shovelled': [{ ...common, ...fields }] })
})

test.each([
  ['dynamic', undefined],
  ['static', STATIC_OPTIONS],
])('an AMQP 1.0 message is annotated with its %s shovel', (type, options) => {
  const changes = amqp10Changes({ ...shovelSettings(FORWARD), static: options }, readAmqp10Target({}), HOP, wallMs)

  expect(changes.annotations).toEqual([
    [symbolValue('x-opt-shovelled-by'), stringValue('local')],
    [symbolValue('x-opt-shovel-type'), stringValue(type)],
    [symbolValue('x-opt-shovel-name'), stringValue('s')],
  ])
  expect(changes.stamp()).toBeUndefined()
})

test('the timestamp annotation is in milliseconds', () => {
  const changes = amqp10Changes(shovelSettings(TIMESTAMP), readAmqp10Target({}), HOP, wallMs)
  expect(changes.stamp()).toEqual([symbolValue('x-opt-shovelled-timestamp'), { type: 'long', value: 12_345 }])
  expect(changes.annotations).toEqual([])
})
