/** Which ids `Deduplication` records for a queue and for the exchanges on its routes, and when it forgets them. */

import { withMqttOrigin, withMqttPublishId } from '@warren/codec'
import type { LogIndex, MessageRef } from '@warren/kernel'
import type { DeduplicationSettings } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { contentOf, messageOf, NotedQueue, recordWith, withId } from '../../../test-support/queue-fakes.ts'
import { Deduplication, type DeduplicationDependencies } from './deduplication.ts'
import { FOR_EVER } from './remembered-ids.ts'

const WHILE_STORED = { idsMax: undefined, ttlMs: undefined }
const RECENT = { idsMax: 1000, ttlMs: undefined }
const RESTARTED = { lastIndex: 9, isRestart: true }

/** The deduplicating exchange `once` was declared at index 7, and leads to the queue. */
function open(own: DeduplicationSettings | undefined) {
  const queue = new NotedQueue(recordWith({ settings: { deduplication: own } }))
  const exchanges = new Map([['once', { name: 'once', declaredAt: 7, deduplication: RECENT }]])
  const deduplicating = {
    isOn: true,
    generation: 1,
    ignoresHeader: () => false,
    exchangesLeadingTo: () => new Map(exchanges),
  }
  const memory = { isSpent: false }
  const time = { wallMs: 1000 }
  const ports = { deduplicating, time, setbacks: { check() {}, all: [] }, idBudget: { isSpent: () => memory.isSpent } }
  const dependencies = ports as unknown as DeduplicationDependencies
  const deduplication = new Deduplication(queue, dependencies)
  return {
    queue,
    memory,
    dependencies,
    deduplication,
    /** Returns false for a duplicate. */
    publish(message: MessageRef): boolean {
      if (deduplication.isDuplicate(message)) return false
      deduplication.note()
      queue.append()
      return true
    },
    deleteExchange(): void {
      exchanges.clear()
      deduplicating.generation += 1
    },
    notes: () => Object.fromEntries(queue.notes),
  }
}

function ofMqtt(serial: number, exchange = ''): MessageRef {
  const content = contentOf({ header: 1 }, exchange)
  const mqtt = withMqttOrigin(content, 0, content.length, { clientId: 'c', connectedMs: 1, isWill: false })
  return messageOf(withMqttPublishId(mqtt, { id: `c:${serial}`, floor: serial, ttlMs: 500 }))
}

test('a message records its id for the queue and for its exchange, and its duplicates are counted', () => {
  const { deduplication, publish, notes } = open(WHILE_STORED)
  expect([withId('x', 'once'), withId('x'), withId('x', 'once')].map(publish)).toEqual([true, false, false])
  expect(notes()).toEqual({ 'id 0 ': '1 0 "x', 'id 0 7': '1 - "x' })
  expect([deduplication.idCount, deduplication.hasId]).toEqual([2, false])
})

test('an id is recorded once', () => {
  const { deduplication, publish, queue } = open(RECENT)
  publish(withId('x'))
  deduplication.note()
  expect([queue.written.length, deduplication.hasId]).toEqual([1, false])
})

test('a message without an id records nothing, and keeps the ids at their limit', () => {
  const { publish, notes } = open({ idsMax: 1, ttlMs: undefined })
  expect([withId('x'), messageOf(), messageOf()].map(publish)).toEqual([true, true, true])
  expect(notes()).toEqual({ 'id 0 ': '1 - "x' })
})

test('the exchange of a QoS 2 message remembers its id, although the queue does not deduplicate', () => {
  const { publish, notes } = open(undefined)
  expect([ofMqtt(1, 'once'), ofMqtt(1, 'once')].map(publish)).toEqual([true, false])
  expect(notes()).toEqual({ 'id 0 7': '1 1500 "c:1' })
})

test('a message that no scope applies to has no id', () => {
  const { deduplication } = open(undefined)
  expect([deduplication.isDuplicate(withId('x')), deduplication.hasId]).toEqual([false, false])
})

test.each([
  ['it is refused', (deduplication: Deduplication) => deduplication.refused()],
  ['the next message is checked', (deduplication: Deduplication) => deduplication.isDuplicate(messageOf())],
  ['the queue is purged', (deduplication: Deduplication) => deduplication.purged()],
  ['the scopes are pruned', (deduplication: Deduplication) => deduplication.prune()],
])('the id of an unwritten message is discarded when %s', (_name, act) => {
  const { deduplication, notes } = open(RECENT)
  deduplication.isDuplicate(withId('x'))
  expect(deduplication.hasId).toBe(true)
  act(deduplication)
  deduplication.note()
  expect([deduplication.hasId, notes()]).toEqual([false, {}])
})

test('a QoS 2 message with unreadable headers is not a duplicate', () => {
  const { publish, notes } = open(RECENT)
  const messages = [ofMqtt(1), ofMqtt(1)]
  for (const { source } of messages) source[source.indexOf('header') + 'header'.length] = 0x3f // No field type.
  expect([messages.map(publish), notes()]).toEqual([[true, true], {}])
})

test('the ids of QoS 2 messages below the floor of their publisher are forgotten', () => {
  const { deduplication, publish } = open(WHILE_STORED)
  for (let serial = 1; serial <= 17; serial += 1) publish(ofMqtt(serial))
  expect(Array.from(deduplication.standingIds(), ({ id, untilMs }) => [id, untilMs])).toEqual([
    ['"c:16', 1500],
    ['"c:17', 1500],
  ])
})

describe('a queue that opens', () => {
  test('without ids, or only with the sequences of transactions, has nothing to recall', () => {
    const { queue, dependencies } = open(RECENT)
    queue.note('id 0 transactions-5', '1 - 1')
    expect(Deduplication.recall(queue, dependencies, RESTARTED)).toBeUndefined()
  })

  test('deletes the ids of the scopes that no longer apply', () => {
    const { queue, dependencies, notes } = open(undefined)
    for (const scope of ['', '6', '7']) queue.note(`id 0 ${scope}`, '1 - "x')
    expect(Deduplication.recall(queue, dependencies, RESTARTED)?.idCount).toBe(1)
    expect(notes()).toEqual({ 'id 0 7': '1 - "x' })
  })
})

describe('a backup', () => {
  const ID = { id: '"x', index: 1 as LogIndex, untilMs: FOR_EVER, isTransient: false, isSure: false }

  test('gets each id with the name of its exchange, unless that was deleted', () => {
    const { deduplication, publish, deleteExchange } = open(RECENT)
    publish(withId('x', 'once'))
    expect([...deduplication.standingIds()]).toEqual([
      { ...ID, exchange: '' },
      { ...ID, exchange: 'once' },
    ])
    deleteExchange()
    expect([...deduplication.standingIds()]).toEqual([{ ...ID, exchange: '' }])
  })

  test.each([
    ['the queue', RECENT, '', { 'id 0 ': '1 - "x' }],
    ['an exchange', undefined, 'once', { 'id 0 7': '1 - "x' }],
    ['a queue that no longer deduplicates', undefined, '', {}],
    ['a deleted exchange', RECENT, 'deleted', {}],
  ])('restores an id of %s only into a scope that applies', (_name, own, exchange, expected) => {
    const { deduplication, notes } = open(own)
    deduplication.restore(exchange, ID)
    expect(notes()).toEqual(expected)
  })
})

test.each([
  { before: 0, idsMax: 1000, remembered: 128 },
  { before: 140, idsMax: 1000, remembered: 140 },
  { before: 0, idsMax: 5, remembered: 5 },
])('while the memory for ids is used up, $before ids with a limit of $idsMax become $remembered', (row) => {
  const { deduplication, publish, memory } = open({ idsMax: row.idsMax, ttlMs: undefined })
  for (let i = 0; i < 150; i += 1) {
    memory.isSpent = i >= row.before
    publish(withId(`m${i}`))
  }
  expect(deduplication.idCount).toBe(row.remembered)
})
