import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import {
  binding,
  exchange,
  exchangeBinding,
  inOther,
  namesOf,
  queue,
  stream,
  succeeded,
} from '../../test-support/defined-node.ts'
import { backupCatalog } from './backup-catalog.ts'
import { selectionOf } from './backup-selection.ts'

const CATALOG = {
  vhosts: ['/', 'other'],
  queues: [
    ...['q', 'amq.dropped.q', 'amq.delayed.q', 'amq.delayed.later', 'q-0', 's-0'].map((name) => queue(name)),
    inOther(queue('q')),
  ],
  partitions: [
    { ...queue('q-0'), superStream: 'q' },
    { ...queue('s-0'), superStream: 's' },
  ],
}

test.each([
  [{}, undefined],
  [{ vhost: '/' }, new Set(['/'])],
  [{ vhostPattern: '^oth' }, new Set(['other'])],
])('%j selects whole vhosts', (filters, vhosts) => {
  expect(selectionOf(CATALOG, filters)).toEqual(ok({ vhosts, isSelected: undefined }))
})

test.each([
  [
    'a queue and its dropped messages, but no exchange of that name',
    { queue: 'q' },
    [queue('q'), queue('amq.dropped.q')],
  ],
  ['the internal queue of an exchange', { queue: 'later' }, [queue('amq.delayed.later')]],
  ['the partitions of a super stream', { queue: 's' }, [queue('s-0')]],
  ['a queue in the matching vhosts', { queue: 'q', vhostPattern: '^oth' }, [inOther(queue('q'))]],
])('a name selects %s', (_what, filters, queues) => {
  const { isSelected } = succeeded(selectionOf(CATALOG, filters))

  expect(CATALOG.queues.filter(isSelected)).toEqual(queues)
})

test.each([
  [{ queue: 'q', queuePattern: 'q' }, /cannot be combined/],
  [{ vhostPattern: '(' }, /^--vhost-pattern is invalid/],
  [{ queuePattern: '(' }, /^--queue-pattern is invalid/],
  [{ vhost: 'absent' }, /^no virtual host matches 'absent'/],
  [{ queue: 'absent' }, /^no queue matches 'absent' in vhost '\/'$/],
  [{ queuePattern: 'absent' }, /^no queue matches 'absent'$/],
])('%j is refused', (filters, text) => {
  expect(selectionOf(CATALOG, filters).error).toMatch(text)
})

const ORDERED = { arguments: { 'x-stream-partition-order': 0 } }

test.each([
  [binding('super', 's'), ['s']],
  [binding('plain', 's', ORDERED), ['s']],
  [binding('plain', 's'), []],
  [binding('super', 'q', ORDERED), []],
  [exchangeBinding('super', 's'), []],
])('a partition in a backup is a stream that is bound to a super stream or with an order: %j', async (bound, names) => {
  const exchanges = [exchange('plain'), exchange('super', 'direct', { 'x-super-stream': true })]
  const document = JSON.stringify({ queues: [queue('q'), stream('s')], exchanges, bindings: [bound] })

  const catalog = succeeded(await backupCatalog({ queues: [], documents: [Buffer.from(document)] }))

  expect(namesOf(catalog.partitions)).toEqual(names)
})
