import { expect, test } from 'vitest'
import { endText, linkTimeMs, withNumericCount } from './shovel.ts'

test('a shovel endpoint is described by its queue or exchange and its location', () => {
  expect(endText('amqp://', 'orders', undefined)).toBe('orders, vhost /')
  expect(endText('amqp:///a%2Fb', 'orders', undefined)).toBe('orders, vhost a/b')
  expect(endText('amqp://mover@old-1/shop', undefined, 'events')).toBe('exchange events, amqp://mover@old-1/shop')
  expect(endText(undefined, undefined, undefined)).toBe('')
})

test('link timestamps are in UTC, without a leading zero in the hour', () => {
  expect(linkTimeMs('2026-12-22 7:47:02')).toBe(Date.UTC(2026, 11, 22, 7, 47, 2))
  expect(linkTimeMs(undefined)).toBeUndefined()
})

test('a message count in src-delete-after is sent as a number', () => {
  expect(withNumericCount({ 'src-delete-after': '100' })).toEqual({ 'src-delete-after': 100 })
  expect(withNumericCount({ 'src-delete-after': 'never' })).toEqual({ 'src-delete-after': 'never' })
})
