import { withMqttOrigin } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import type { MessageRef } from '@warren/kernel'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { contentOf, messageOf } from '../../../broker/test-support/queue-fakes.ts'
import { mqttClientKey, WILL_FENCE_MS, WillFences } from './will-fences.ts'

const KEY = mqttClientKey('/', 'c1')
/** 128 bytes, and two for each character of the key. */
const ENTRY_BYTES = 138

function open() {
  const time = new ManualTime()
  const account = new NodeMemory(time).open()
  return { time, account, fences: new WillFences(account, time) }
}

function published(connectedMs: number, isWill: boolean): MessageRef {
  const content = contentOf()
  return messageOf(withMqttOrigin(content, 0, content.length, { clientId: 'c1', connectedMs, isWill }))
}

test('cluster time starts at the wall time, follows the node that is furthest ahead, and never decreases', () => {
  const { time, fences } = open()
  const startMs = time.wallMs()
  const leads = [fences.clusterMs() - startMs]
  for (const step of [
    () => fences.advanceTo(startMs + 500),
    () => fences.advanceTo(startMs),
    () => fences.connecting(KEY, startMs + 600),
    () => fences.raise(KEY, startMs + 700),
    () => time.advance(50),
  ]) {
    step()
    leads.push(fences.clusterMs() - startMs)
  }
  expect(leads).toEqual([0, 500, 500, 600, 700, 750])
})

test.each(['connecting', 'raise'] as const)('`%s` remembers the latest connection of a client', (method) => {
  const { fences } = open()
  for (const connectedMs of [10, 30, 20]) fences[method](KEY, connectedMs)
  expect(fences.latestMs(KEY)).toBe(30)
  expect(fences.latestMs(mqttClientKey('/', 'c2'))).toBe(0)
})

test('a message of a later connection, but not its takeover, discards the wills of earlier ones in its vhost', () => {
  const { fences } = open()
  fences.connecting(KEY, 20)
  expect(fences.discards('/', published(19, true))).toBe(false)
  expect([20, 10].map((connectedMs) => fences.discards('/', published(connectedMs, false)))).toEqual([false, false])
  expect([19, 20].map((connectedMs) => fences.discards('/', published(connectedMs, true)))).toEqual([true, false])
  expect(fences.discards('other', published(19, true))).toBe(false)
})

test('a dead-lettered will is not discarded', () => {
  const { fences } = open()
  fences.raise(KEY, 20)
  const will = published(19, true)
  will.markAsDeadLetter()
  expect(fences.discards('/', will)).toBe(false)
})

test('an entry is charged once, and lasts until the end of the next period', () => {
  const { time, account, fences } = open()
  fences.tick()
  fences.connecting(KEY, 20)
  fences.raise(KEY, 20)
  const states = [WILL_FENCE_MS, WILL_FENCE_MS - 1, 1].map((ms) => {
    time.advance(ms)
    fences.tick()
    return [fences.latestMs(KEY), account.bytesOf('deduplication')]
  })
  expect(states).toEqual([
    [20, ENTRY_BYTES],
    [20, ENTRY_BYTES],
    [0, 0],
  ])
})

test('a period ends early once its entries exceed an eighth of the share', () => {
  const { account, fences } = open()
  account.node.setLimit('deduplication', 8 * 2 * ENTRY_BYTES)
  const keys = [1, 2, 3, 4, 5, 6, 7].map((client) => mqttClientKey('/', `c${client}`))
  for (const key of keys) fences.raise(key, 20)
  expect(keys.map((key) => fences.latestMs(key))).toEqual([0, 0, 0, 20, 20, 20, 20])
  expect(account.bytesOf('deduplication')).toBe(4 * ENTRY_BYTES)
})
