import { COMMIT_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { containing, definedNode, policy, queue } from '../../test-support/defined-node.ts'
import { restoreSelection } from './restore-selection.ts'

test.each([
  [{ queue: 'q' }, [expect.stringContaining(`Use --queue ${COMMIT_QUEUE}`)]],
  [{ queuePattern: '.' }, []],
  [{ vhost: '/' }, []],
  [{ vhost: 'other', queue: 'q' }, []],
])('a restore warns only if it omits the staged messages of a selected vhost: %j', (filters, expected) => {
  const queues = [
    { vhost: '/', name: 'q' },
    { vhost: '/', name: COMMIT_QUEUE },
    { vhost: 'other', name: 'q' },
  ]
  const catalog = { vhosts: ['/', 'other'], queues, partitions: [], routes: [] }
  const warnings: string[] = []
  restoreSelection({}, catalog, filters).value.warnOfWaitingMessages((text) => warnings.push(text))
  expect(warnings).toEqual(expected)
})

function selectionOfQueue() {
  const catalog = { vhosts: ['/'], queues: [queue('q')], partitions: [], routes: [] }
  return restoreSelection(definedNode().app.metadata, catalog, { queue: 'q' }).value
}

const EXISTING = { 'dead-letter-exchange': 'amq.direct' }

test.each([
  ['a lower priority', EXISTING, { priority: 0 }, ["exchange 'absent'"]],
  ['a later name', EXISTING, { priority: 1 }, ["exchange 'absent'"]],
  ['another queue type', EXISTING, { priority: 2, 'apply-to': 'quorum_queues' }, ["exchange 'absent'"]],
  ['a higher priority', { 'max-length': 1 }, { priority: 2 }, []],
  [
    'a missing target queue',
    { 'dead-letter-exchange': '', 'dead-letter-routing-key': 'k' },
    { priority: 2 },
    ["queue 'k'"],
  ],
])('the dead-letter warning follows the winning policy if a second one has %s', (_, definition, fields, expected) => {
  const selection = selectionOfQueue()
  const warnings: string[] = []
  const warn = (text: string) => warnings.push(text)

  selection.select('policies', policy('a', 'q', { 'dead-letter-exchange': 'absent' }, { priority: 1 }), warn)
  selection.select('policies', policy('b', 'q', definition, fields), warn)
  selection.select('queues', queue('q'), warn)

  expect(warnings).toEqual(containing(expected))
})

test('a policy with an empty pattern is restored with a queue', () => {
  const forAll = policy('p', '', EXISTING)
  expect(selectionOfQueue().select('policies', forAll, () => undefined)).toEqual(forAll)
})
