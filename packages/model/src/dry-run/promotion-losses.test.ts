import { expect, test } from 'vitest'
import { addStandby, clusterAfter, QUORUM_TYPE, queueWith, startLineage, wren } from '../builders.arbitrary.ts'
import { currentNodeUp, declareQueue, hare, mole, vole } from '../metadata.arbitrary.ts'
import { promotionLosses } from './promotion-losses.ts'

const lark = 'lark-id'
const NAMES = [...'abcdefgh']
const UNCOVERED = { kind: 'setStandbyVhosts', vhosts: ['other'] }
const namesOf = (queues) => queues.map(({ name }) => name).sort()

function advance(replica, steps) {
  for (const step of steps) {
    const begunAt = replica.metadata.sites.switchover?.begunAt
    replica.do(step === 'begin' ? { kind: 'beginSwitchover' } : { kind: 'advanceSwitchover', begunAt, step })
  }
}

test.each([
  ['covered queues', [], [], []],
  ['queues that are not covered', [UNCOVERED], [], NAMES],
  ['covered queues in a switchover', [], ['begin'], []],
  ['queues that a switchover is copying', [UNCOVERED], ['begin'], NAMES],
  ['queues in the pause of a switchover', [UNCOVERED], ['begin', 'pause'], []],
  ['queues after a switchover', [UNCOVERED], ['begin', 'pause', 'finish'], []],
])('the losses of %s are those of the real promotion (DRYRUN-2)', (_, selection, steps, expectedEmpty) => {
  const queues = [...NAMES.map((name) => declareQueue(name)), declareQueue('transient', { durable: false })]
  const replica = clusterAfter([addStandby(wren), addStandby(lark), ...selection, ...queues])
  advance(replica, steps)
  const { down, empty } = promotionLosses(replica.metadata, wren, [lark])
  replica.do(startLineage(wren, { promotesSite: true, unreachable: [lark] }))
  replica.do(currentNodeUp(wren, 9))

  expect(down.length).toBeGreaterThan(0)
  expect(namesOf(down)).toEqual(namesOf([...replica.metadata.queues()].filter(({ state }) => state === 'down')))
  expect(namesOf(empty)).toEqual(expectedEmpty)
})

test.each([
  [hare, ['quorum']],
  [mole, []],
])('without %s, the down queues with several standby replicas are %j (RESORT-10)', (unreachable, expected) => {
  const replica = clusterAfter([addStandby(wren), queueWith('quorum', QUORUM_TYPE)])
  advance(replica, ['begin', 'pause', 'finish'])
  expect(namesOf(promotionLosses(replica.metadata, vole, [unreachable]).down)).toEqual(expected)
})
