import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { ClockSteps } from '../world/clock-steps.ts'
import { Disturbances } from './disturbances.ts'
import { MessageLedger } from './message-ledger.ts'

/** A delayed message is published twice at 1,000 ms, and queue q delivers both copies. Returns the violations. */
function violationsAfterLeaderChange(queue, changedAtMs) {
  const violations = []
  const world = { nowMs: 1_000, clockSteps: new ClockSteps(), fail: (text) => violations.push(text.split(':')[0]) }
  const disturbances = new Disturbances({ ...world, nowMs: changedAtMs }, 'all-faults')
  const ledger = new MessageLedger(world, disturbances)
  const message = { id: 'm', queue: { name: 'q', deduplication: 'cached' }, isDelayed: true, inheritedHeaders: [] }
  const publishes = [1, 2].map((sequence) => ledger.published('p', sequence, message))

  disturbances.leaderChanged(queue)
  world.nowMs = 2_000
  for (const publish of publishes) ledger.delivered(publish, 'q', [])
  return violations
}

test('SIM-MESSAGE-3 exempts a delayed duplicate only if its own queue has changed its leader since the publish', () => {
  expect(violationsAfterLeaderChange('q', 1_500)).toEqual([])
  expect(violationsAfterLeaderChange('q', 500)).toEqual(['SIM-MESSAGE-3'])
  expect(violationsAfterLeaderChange('other', 1_500)).toEqual(['SIM-MESSAGE-3'])
})

/** Queue q dead-letters every copy of a message for that reason. Returns the violations. */
function violationsOfDeadLetters({ reason, overflow, copies = 1, isMoved = false, inheritedHeaders = [] }) {
  const violations = []
  const world = { nowMs: 0, clockSteps: new ClockSteps(), fail: (text) => violations.push(text.split(':')[0]) }
  const ledger = new MessageLedger(world, new Disturbances(world, 'none'))
  const deadLetter = { target: { name: 'dead' } }
  const queue = { name: 'q', deduplication: 'cached', limits: { 'x-overflow': overflow }, deadLetter }

  for (let sequence = 1; sequence <= copies; sequence += 1) {
    const publish = ledger.published('p', sequence, { id: 'm', queue, isDelayed: true, inheritedHeaders })
    publish.isMoved = isMoved
    ledger.delivered(publish, 'dead', plainToTable({ 'x-death': [{ queue: 'q', reason }] }))
  }
  return violations
}

test('SIM-MESSAGE-3 exempts a dead-lettered duplicate only if the full queue has refused it', () => {
  expect(violationsOfDeadLetters({ reason: 'maxlen', overflow: 'reject-publish-dlx', copies: 2 })).toEqual([])
  expect(violationsOfDeadLetters({ reason: 'maxlen', overflow: 'drop-head', copies: 2 })).toEqual(['SIM-MESSAGE-3'])
})

test('SIM-MESSAGE-5 applies to moved and republished messages', () => {
  const inheritedHeaders = plainToTable({ 'x-death': [] })
  expect(violationsOfDeadLetters({ reason: 'rejected', isMoved: true })).toEqual(['SIM-MESSAGE-5'])
  expect(violationsOfDeadLetters({ reason: 'rejected', inheritedHeaders })).toEqual(['SIM-MESSAGE-5'])
})
