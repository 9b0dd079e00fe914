import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { failure, NO_QUORUM, OperatorCluster, unwrap } from '../../test-support/operator-cluster.ts'
import { runPromotion } from './promotion.ts'

const REPORT = { site: 'west', unreachableNodes: [], downQueueCount: 0, emptyQueueCount: 0, emptyQueues: [] }
const EMPTY_QUEUES = [{ vhost: 'v', name: 'q' }]

function promote(result, metadata = undefined) {
  return runPromotion(
    { id: 'x', lastMetadata: async () => metadata, promoteSite: async () => result },
    { dry_run: false, force: true },
  )
}

async function factsOf(kind: string, report = {}) {
  return unwrap(await promote(ok({ kind, report: { ...REPORT, ...report } })))
}

test.each([
  [NO_QUORUM, 'unavailable', 'safe to run the command again'],
  [{ kind: 'notStandby' }, 'conflict', 'belongs to the primary site'],
  [{ kind: 'notForced', report: REPORT }, 'conflict', 'non-durable queues would be lost'],
])('the refusal %j is reported as %s', async (error, kind, text) => {
  expect(await promote(fail(error))).toMatchObject(failure(kind, text))
})

test.each([
  ['alreadyPromoted', 'already_promoted', 'Nothing was changed'],
  ['dryRun', 'dry_run', 'would be lost'],
  ['promoted', 'promoted', 'queues are lost'],
])('the result %s has the outcome %s', async (kind, outcome, text) => {
  expect(await factsOf(kind)).toMatchObject({ outcome, message: expect.stringContaining(text) })
})

test('a dry run names the queues that would be deleted, or would reject publishes', async () => {
  const cluster = new OperatorCluster('ab')
  cluster.join('x', { site: 'west' })
  cluster.mirror('strict', 2, { 'min-in-sync': 2 })
  cluster.declare('strict')
  cluster.declare('transient', {}, { durable: false })
  const { message } = unwrap(await promote(ok({ kind: 'dryRun', report: REPORT }), cluster.metadata))

  expect(message).toMatch(/would be deleted:\n +'transient'.*\n.*min-in-sync:\n +'strict'/)
})

test.each([
  [undefined, null],
  [1000.9, 1000],
])('the recovery point %s is reported as %s', async (confirmedBeforeMs, shown) => {
  expect((await factsOf('promoted', { confirmedBeforeMs })).report.confirmed_before).toBe(shown)
})

test.each([
  [{}, /any message can be missing/],
  [{ confirmedBeforeMs: 1000 }, /confirmed before 1970-01-01T00:00:01/],
  [{ isSwitchedOver: true }, /has every message of its durable queues.$/],
  [{ emptyQueueCount: 1, emptyQueues: EMPTY_QUEUES }, /not covered: 1\n +'q' in vhost 'v'$/],
  [{ emptyQueueCount: 3, emptyQueues: EMPTY_QUEUES }, /and 2 more$/],
  [{ unreachableNodes: ['rabbit@y'], downQueueCount: 1 }, /\(rabbit@y\): 1 queue may be down/],
])('a promotion with %j describes its losses', async (report, text) => {
  expect((await factsOf('promoted', report)).message).toMatch(text)
})
