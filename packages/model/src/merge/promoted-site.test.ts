import { expect, test } from 'vitest'
import {
  addStandby,
  changeQueue,
  clusterAfter,
  DELAYED,
  deleteExchange,
  deleteQueue,
  exchangeWith,
  merged,
  startLineage,
  unbind,
  wren,
} from '../builders.arbitrary.ts'
import { declareExchange, declareQueue, type Replica, toQueue } from '../metadata.arbitrary.ts'
import { ofOperator, setPolicy } from '../policies/policy.arbitrary.ts'
import { mayHarmQueues } from './promoted-site.ts'

const LIMIT = { 'max-length': 5 }
const UNKNOWN = changeQueue({ uid: 999 }, 'new')

function promoted(): Replica {
  return clusterAfter([
    declareQueue('q'),
    declareExchange('plain'),
    exchangeWith('delayed', 'x-delayed-message', DELAYED),
    setPolicy('own', '^q', LIMIT),
    ofOperator(setPolicy('cap', '^q', LIMIT)),
  ])
}

test.each([
  ['recreates an exchange with an internal queue', merged(declareExchange('delayed'), true)],
  ['deletes an exchange with an internal queue', merged(deleteExchange('delayed'))],
  ['adds a matching policy', merged(setPolicy('new', '^q', { 'ha-mode': 'all' }))],
  ['moves a policy away', merged(setPolicy('own', '^none', LIMIT))],
  ['moves an operator policy away', merged(ofOperator(setPolicy('cap', '^none', LIMIT)))],
  ['deletes a changed queue', merged(UNKNOWN)],
  ['takes the name of a queue', merged({ ...UNKNOWN, result: declareQueue('q') })],
])('a definition that %s may harm queues (MERGE-3)', (_, definition) => {
  expect(mayHarmQueues(promoted().state, definition)).toBe(true)
})

test.each([
  ['declares an exchange again', merged(declareExchange('delayed'))],
  ['recreates a plain exchange', merged(declareExchange('plain'), true)],
  ['removes a binding', merged(unbind('delayed', toQueue('q')))],
  ['adds a policy for other queues', merged(setPolicy('new', '^none', LIMIT))],
  ['is an invalid operator policy', merged(ofOperator(setPolicy('new', '^q', { 'ha-mode': 'all' })))],
  ['adds a changed queue', merged({ ...UNKNOWN, result: declareQueue('new') })],
])('a definition that %s is harmless (MERGE-3)', (_, definition) => {
  expect(mayHarmQueues(promoted().state, definition)).toBe(false)
})

test('the rename of an existing queue may harm it', () => {
  const replica = clusterAfter()
  const command = { ...changeQueue(replica.declareQueue('q'), 'new'), result: declareQueue('new') }

  expect(mayHarmQueues(replica.state, merged(command))).toBe(true)
})

test('removing a binding may delete the internal queue of an auto-delete exchange', () => {
  const { state } = clusterAfter([{ ...exchangeWith('x', 'x-delayed-message', DELAYED), autoDelete: true }])

  expect(mayHarmQueues(state, merged(unbind('x', toQueue('q'))))).toBe(true)
})

test('a promoted site merges a new queue, and skips a deletion', () => {
  const { metadata } = clusterAfter([addStandby(wren), startLineage(wren, { promotesSite: true })])
  const [addition, deletion] = [merged(declareQueue('new')), merged(deleteQueue('q'))]

  expect(metadata.prepareMerge([addition, deletion])).toMatchObject({ proposed: [addition], skipped: [deletion] })
})
