import { contentExchange, readContentHeaders, tableToPlain } from '@warren/codec'
import type { MessageRef, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { PublishingNode } from '../../../broker/test-support/fake-nodes/publishing-node.ts'
import { bodyOf, messageOf } from '../../../broker/test-support/fake-nodes/test-message.ts'
import { headAndContent } from '../../../broker/test-support/wire-records.ts'
import {
  decisionEntry,
  encodeTargets,
  entryMessage,
  isContinuation,
  parseTargets,
  queuesOf,
  stagedEntry,
  withUnstaged,
} from './staged-message.ts'

const node = new PublishingNode()
const targets = [node.declare('größe', 2), node.declare('r', 3)]
Object.assign(node.declare('foreign', 4), { vhost: 'other' })

function unstage(entry: MessageRef) {
  return withUnstaged(node.dependencies, entry, (message) => message && [message.targets, bodyOf(message)])
}

function describe(entry: MessageRef) {
  const headers = readContentHeaders(entry.source, entry.contentStart)
  const exchange = contentExchange(entry.source, entry.contentStart)
  return [exchange, headers.ok && tableToPlain(headers.value), entry.isPersistent, isContinuation(entry)]
}

test.each([0, 5, 300_000])('a staged message of %i bytes is unwrapped with its targets', (bytes) => {
  const body = ''.padEnd(bytes, 'a\nbc')
  const entry = entryMessage(
    stagedEntry(node.dependencies, { id: 'c', isFirst: bytes === 0, targets }, messageOf(body)),
  )
  expect(describe(entry)).toEqual(['', { 'x-transaction-id': 'c' }, true, bytes > 0])
  expect(unstage(entry)).toEqual([
    [
      ['größe', 2],
      ['r', 3],
    ],
    body,
  ])
})

test('a decision is a persistent message without a body', () => {
  const entry = entryMessage(decisionEntry('c', 'rollback', 'x'))
  const headers = { 'x-transaction-id': 'c', 'x-transaction-outcome': 'rollback' }
  expect([describe(entry), entry.bodyBytes]).toEqual([['x', headers, true, false], 0])
})

test.each([
  ['["old"]\n', 0, [[['old']], 'm']],
  ['"q"\n', 0, undefined],
  ['[\n', 0, undefined],
  ['["q"]\n', 1_000, undefined],
])('an entry that begins with %j, and lacks up to %i bytes of its record, is read as %j', (line, missing, expected) => {
  const body = Buffer.concat([Buffer.from(line), headAndContent(messageOf('m')).subarray(missing)])
  expect(unstage(messageOf(body))).toEqual(expected)
})

test.each([
  [
    'a renamed queue is found by its uid, once',
    [
      ['former', 2],
      ['r', 2],
    ],
    [2],
    [2],
  ],
  ['an entry without uids finds its queue by name', [['r']], [3], [3]],
  ['the name applies to an unknown uid once the metadata is fresh', [['r', 9]], undefined, [3]],
  ['the name applies if the uid belongs to another vhost', [['r', 4]], [3], [3]],
  [
    'a deleted queue is left out once the metadata is fresh',
    [
      ['gone', 9],
      ['r', 3],
    ],
    undefined,
    [3],
  ],
])('%s (STAGED-5)', (_, staged, stale, fresh) => {
  const uids = (isFresh: boolean) =>
    queuesOf(staged as never, node.metadata as never, '/' as VhostName, isFresh)?.map(({ uid }) => uid)
  expect([uids(false), uids(true)]).toEqual([stale, fresh])
})

const QUEUES = [
  { name: 'q', uid: 7 },
  { name: 's', uid: 9 },
]

test('the targets of a staged message have their names and uids, or only names if an earlier version wrote them', () => {
  expect(parseTargets(encodeTargets(QUEUES))).toEqual([
    ['q', 7],
    ['s', 9],
  ])
  expect(parseTargets('["q","s"]')).toEqual([['q'], ['s']])
})

test('a version that reads only names finds the same targets, and a name that no queue can have', () => {
  expect(JSON.parse(encodeTargets(QUEUES)).map(String)).toEqual(['q', 's', 'amq.uids,7,9'])
})
