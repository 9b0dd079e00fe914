// The plan for the records that the model produces. The old site is hare, mole and vole, and wren is promoted.
import { MemoryDisk } from '@warren/fakes'
import { expect, test } from 'vitest'
import {
  addMember,
  currentCluster,
  currentNodeUp,
  declareQueue,
  hare,
  mole,
  nodeDown,
  table,
  vole,
} from '../../../model/src/metadata.arbitrary.ts'
import { FEATURE_FLAG_NAMES } from '../../../model/src/upgrades/flag-table.ts'
import { answerPromoted } from '../salvage-question.ts'
import { promotionRole, readLostHistory, rememberHistory } from './lost-history.ts'
import { planAfterPromotion } from './promotion-plan.ts'
import { endAtPromotion, lostQueuesOf } from './standby-history.ts'

const EPOCH = 2 ** 32
const wren = 'wren-id'
const QUORUM = { arguments: table({ 'x-queue-type': { type: 'longstr', value: 'quorum' } }) }

/** Two calls give two histories with the same beginning. */
function history(facts = {}, restarts = 0, age = 0) {
  const replica = currentCluster([hare, mole, vole])
  replica.index += age
  replica.do({ ...addMember(wren), site: 'west', featureFlags: FEATURE_FLAG_NAMES })
  replica.do(declareQueue('q', facts))
  restart(replica, hare, restarts)
  return replica
}

function restart(replica, node, times) {
  for (let left = times; left > 0; left -= 1) {
    const { incarnation, running } = replica.metadata.member(node)
    if (running) replica.do(nodeDown(node, incarnation))
    replica.do(currentNodeUp(node, incarnation + 1))
  }
}

function promote(replica, node = wren, lineage = 7) {
  replica.do({ kind: 'startLineage', lineage, node, forgotten: [], promotesSite: true })
  restart(replica, node, 1)
  return replica
}

function switchOver(replica) {
  replica.do({ kind: 'beginSwitchover' })
  const { begunAt } = replica.metadata.sites.switchover
  for (const step of ['pause', 'finish']) replica.do({ kind: 'advanceSwitchover', begunAt, step })
  return replica
}

async function remembered({ metadata }, self) {
  const disk = new MemoryDisk()
  await rememberHistory(disk, { self, lineage: metadata.lineage, incarnation: 1, metadata, partedOf: () => [] })
  return readLostHistory(disk)
}

async function plan(lost, winner, promotedIndex, self = hare) {
  const { queues, lineage, appliedIndex } = await remembered(lost, self)
  return planAfterPromotion(
    { ...queues[0], lineage, appliedIndex },
    winner.queue('q'),
    promotedIndex,
    self,
    winner.metadata,
  )
}

test.each([
  ['the leader of a classic queue', {}, hare],
  ['the leader of a quorum queue', QUORUM, hare],
  ['a mirror', QUORUM, mole],
])('%s saves the messages above the promoted index, and drops later epochs (PLAN-4)', async (_, facts, self) => {
  const [lost, winner] = [history(facts), promote(history(facts))]
  const shared = { dropFrom: 2 * EPOCH, comparedBelow: 2 * EPOCH }
  expect(await plan(lost, winner, EPOCH + 10, self)).toEqual({ ...shared, keepFrom: EPOCH + 11 })
  expect(await plan(lost, winner, undefined, self), 'without an answer').toEqual({ ...shared, keepFrom: 0 })
})

test.each([
  ['before the promotion', 12, 0, 0],
  ['in the old site', 3, 12, 0],
  ['in the new site', 3, 0, 12],
  ['in both sites', 12, 12, 12],
])('the plan is as precise after more than 8 epochs %s', async (_, before, inOldSite, inNewSite) => {
  const [lost, winner] = [history({}, before), history({}, before)]
  const { epoch } = winner.queue('q')
  restart(lost, hare, inOldSite)
  restart(promote(winner), wren, inNewSite)

  const { keepFrom, dropFrom } = await plan(lost, winner, epoch * EPOCH + 10)
  expect(keepFrom).toBe(epoch * EPOCH + 11)
  expect(dropFrom).toBe((epoch + 1) * EPOCH)
  expect(winner.queue('q').epochs.length).toBeLessThanOrEqual(8)
})

test('an epoch that the lost history has forgotten is recognised beyond Raft index 2^32', async () => {
  const [lost, winner] = [history({}, 3, 5 * 2 ** 32), history({}, 3, 5 * 2 ** 32)]
  const { epoch } = winner.queue('q')
  restart(lost, hare, 12)
  promote(winner)

  expect((await plan(lost, winner, epoch * EPOCH + 10)).keepFrom).toBe(epoch * EPOCH + 11)
})

test("a later leader's promoted index covers only what that leader had (PLAN-5)", async () => {
  const winner = history(QUORUM)
  winner.do(nodeDown(hare, 1))
  const successor = winner.queue('q').leader
  promote(winner)
  expect((await plan(history(QUORUM), winner, 2 * EPOCH + 5)).keepFrom, 'it was in sync').toBe(2 * EPOCH)

  const forked = history(QUORUM)
  forked.do(nodeDown(successor, 1))
  expect((await plan(forked, winner, 2 * EPOCH + 5)).keepFrom, 'it had left the sync set').toBe(0)
})

test('a standby node with a longer log keeps the shared messages, and saves and drops those of colliding epochs', async () => {
  const longer = history({}, 1)
  const winner = history()
  winner.do({ kind: 'startLineage', lineage: 7, node: wren, forgotten: [], promotesSite: true })
  expect(await plan(longer, winner, undefined, wren)).toMatchObject({ keepFrom: 2 * EPOCH, dropFrom: 2 * EPOCH })
  expect(promotionRole(await remembered(longer, wren), winner.metadata, wren)).toBe('newSite')
  expect(promotionRole(await remembered(longer, hare), winner.metadata, hare)).toBe('oldSite')
})

test('after two promotions, the second promoted index says nothing about the first lost history (PLAN-6)', async () => {
  const ask = ({ metadata }, promotions) =>
    answerPromoted(
      { uids: [1], promotions },
      { promotedIndex: () => EPOCH + 10, damagedRuns: () => [] },
      metadata.sites,
    ).promoted
  const winner = promote(history(QUORUM))
  expect(ask(winner, 0)).toEqual([EPOCH + 10])

  promote(winner, hare, 8)
  expect(ask(winner, 0)).toEqual([0])
  expect(ask(winner, 1)).toEqual([EPOCH + 10])
  expect(await plan(history(QUORUM), winner, undefined, mole)).toMatchObject({ keepFrom: 0, dropFrom: 2 * EPOCH })
  expect(promotionRole(await remembered(history(), wren), winner.metadata, wren)).toBe('oldSite')
})

test('a leader reports at most 200 runs of damaged messages, and the last one covers the rest (PLAN-7)', () => {
  const runs = Array.from({ length: 203 }, (_, at) => [10 * at, 2])
  const port = { promotedIndex: () => EPOCH, damagedRuns: () => runs }
  const { damaged } = answerPromoted({ uids: [1], promotions: 0 }, port, promote(history(QUORUM)).metadata.sites)
  expect(damaged).toEqual([[...runs.slice(0, 199), [1990, 32]]])
})

test('the old site stays the old site if only it has applied a switchover, also after the next switchover', async () => {
  const lost = await remembered(switchOver(history()), hare)
  expect(lost.wasStandby).toBe(true)

  const winner = promote(history())
  expect(promotionRole(lost, winner.metadata, hare)).toBe('oldSite')
  expect(promotionRole(lost, switchOver(winner).metadata, hare), 'as a primary node again').toBe('oldSite')
})

test('the promoted index applies to a queue that only an unfinished switchover has copied', async () => {
  const [lost, winner] = [history({}, 2), history({}, 2)]
  for (const replica of [lost, winner]) {
    replica.do({ kind: 'setStandbyVhosts', vhosts: [] })
    replica.do({ kind: 'beginSwitchover' })
  }
  const { epoch } = winner.queue('q')
  restart(promote(winner), wren, 12)

  expect(winner.queue('q').standby).toBeUndefined()
  expect((await plan(lost, winner, epoch * EPOCH + 10)).keepFrom).toBe(epoch * EPOCH + 11)
})

test.each([
  ['with a standby replica', undefined],
  ['that only the switchover has copied', []],
])('the promoted index applies after a promotion that completes a switchover, to a queue %s', async (_, vhosts) => {
  const winner = history({}, 2)
  const { epoch } = winner.queue('q')
  winner.do({ kind: 'setStandbyVhosts', vhosts })
  restart(switchOver(winner), wren, 12)
  restart(promote(winner), wren, 12)

  expect(winner.metadata.sites.lastChange).toMatchObject({ isPlanned: true, isPromoted: true })
  const { keepFrom, dropFrom } = await plan(history({}, 2), winner, epoch * EPOCH + 10)
  expect(keepFrom).toBe(epoch * EPOCH + 11)
  expect(dropFrom).toBe((epoch + 1) * EPOCH)
})

test('the promoted index applies to a node without metadata, if the promotion has ended its lineage', () => {
  const winner = history(QUORUM, 2)
  const { epoch } = winner.queue('q')
  const { metadata } = promote(winner)
  const endOf = (lineage) => endAtPromotion({ lineage, isComplete: false }, metadata, winner.queue('q'), mole)

  const { keepFrom, dropFrom } = planAfterPromotion(endOf(0), winner.queue('q'), epoch * EPOCH + 10, mole)
  expect(keepFrom).toBe(epoch * EPOCH + 11)
  expect(dropFrom).toBe((epoch + 1) * EPOCH)
  expect(endOf(5), 'a lineage that the new site never had').toBeUndefined()
})

test('only durable queues are remembered with their limits and their declaration', async () => {
  const lost = history()
  lost.do(declareQueue('transient', { durable: false }))

  const { queues, allQueues } = await remembered(lost, hare)

  expect(allQueues).toMatchObject([{ name: 'q' }])
  expect(queues.filter(({ declaration }) => declaration !== undefined)).toMatchObject([{ name: 'q' }])
})

test.each([
  [{ promotions: 2, wasStandby: true }, undefined],
  [{ promotions: 1, wasStandby: true }, 'newSite'],
  [{ promotions: 1, wasStandby: false }, 'oldSite'],
  [{ promotions: 0, wasStandby: true }, 'oldSite'],
])('after the second promotion, a primary node that has lost the history %j has the role %s', (lost, role) => {
  expect(promotionRole(lost, promote(promote(history()), hare, 8).metadata, hare)).toBe(role)
})

test('a standby member without metadata finds its queues in the winning history, up to the fork', () => {
  const winner = history({}, 1)
  const { epoch } = winner.queue('q')
  const { metadata } = promote(winner)
  const lost = { lineage: 0, isComplete: false, wasStandby: true, queues: [] }

  expect(lostQueuesOf(lost, metadata, wren)).toMatchObject([{ name: 'q', leader: hare, epoch }])
  expect(lostQueuesOf(lost, metadata, 'other'), 'a node without a replica').toEqual([])
  expect(lostQueuesOf({ ...lost, lineage: 5 }, metadata, wren), 'an unknown fork').toEqual([])
})

test.each([
  ['the lost history is complete', true, () => promote(history())],
  ['a switchover has followed the promotion', false, () => switchOver(promote(history()))],
  ['a second promotion has followed', false, () => promote(promote(history()), hare, 8)],
  ['no site was promoted', false, () => history()],
])('the end of a queue is not reconstructed if %s', (_, isComplete, create) => {
  const winner = create()

  expect(endAtPromotion({ lineage: 0, isComplete }, winner.metadata, winner.queue('q'), mole)).toBeUndefined()
})

const SECOND_EPOCH = { epoch: 2, begunAt: 50, leader: vole }
const THIRD_EPOCH = { epoch: 3, begunAt: 60, leader: mole }
const LOST_END = { epoch: 2, epochs: [], syncSet: [mole], parted: [], lineage: 0, appliedIndex: 50 }

test.each([
  ['has applied its beginning', LOST_END, 2 * EPOCH + 6],
  ['has ended before it', { ...LOST_END, appliedIndex: 49 }, 0],
  ['has another lineage', { ...LOST_END, lineage: 3 }, 0],
  ['is unknown', undefined, 0],
])('the promoted index applies only to a shared epoch: the lost history %s', (_, lost, keepFrom) => {
  const found = { ...SECOND_EPOCH, epochs: [SECOND_EPOCH] }

  expect(planAfterPromotion(lost, found, 2 * EPOCH + 5, hare).keepFrom).toBe(keepFrom)
})

test.each([
  ['all are known and were in sync', [SECOND_EPOCH, THIRD_EPOCH], 3 * EPOCH],
  ['one is forgotten', [THIRD_EPOCH], 0],
])('the leaders after the shared epoch decide which messages are saved (PLAN-5): %s', (_, epochs, keepFrom) => {
  const lost = { ...LOST_END, epochs: [SECOND_EPOCH] }

  expect(planAfterPromotion(lost, { ...THIRD_EPOCH, epochs }, 3 * EPOCH + 5, hare).keepFrom).toBe(keepFrom)
})

function reserve(replica, lastRange) {
  const { uid, epoch } = replica.queue('q')
  replica.do({ kind: 'reserveIndexes', uid, epoch, lastRange })
  return replica
}

test.each([0, 12])(
  'the promoted index applies in a reserved range, after %i more epochs of the old site',
  async (count) => {
    const [lost, winner] = [0, 1].map(() => reserve(history({}, 1), 5))
    restart(reserve(lost, 7), hare, count)
    promote(winner)

    const expected = { keepFrom: 5 * EPOCH + 11, dropFrom: 6 * EPOCH, comparedBelow: 6 * EPOCH }
    expect(await plan(lost, winner, 5 * EPOCH + 10)).toEqual(expected)
  },
)

test('a node without metadata shares the ranges that were reserved before the promotion', () => {
  const { metadata } = promote(reserve(history({}, 1), 5))
  const lost = { isComplete: false, wasStandby: true, lineage: 0, queues: [] }

  expect(endAtPromotion(lost, metadata, metadata.queue('/', 'q'), hare).extraRanges).toBe(3)
  expect(lostQueuesOf(lost, metadata, wren)[0].extraRanges).toBe(3)
})

test('a promoted index in a range whose reservation the new site has missed covers no message', async () => {
  const [lost, winner] = [reserve(history(), 2), promote(history())]

  expect(await plan(lost, winner, 2 * EPOCH + 10)).toMatchObject({ keepFrom: 0, dropFrom: 2 * EPOCH })
})
