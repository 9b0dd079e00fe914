import { EPOCH_INDEXES } from '@warren/kernel'
import { expect, test } from 'vitest'
import { findStored, uncomparedRuns } from './compare-file.ts'

const FIRST = EPOCH_INDEXES + 1
const QUEUE = { uid: 9, leader: 'two', epoch: 1, epochs: [] }
const FACTS = { uid: 9, compared: [[FIRST, 9]], comparedIn: 5, lost: QUEUE, promotion: 'oldSite' }

test('in a later history, only the messages of the common epochs are compared', () => {
  const compared = [...FACTS.compared, [FIRST + EPOCH_INDEXES, 1]]

  expect(uncomparedRuns({ ...FACTS, compared }, QUEUE, 6)).toEqual(FACTS.compared)
})

test('a queue has had its current messages, and the undamaged ones up to its promoted index (PLAN-7)', async () => {
  const answer = { promoted: [FIRST + 3], damaged: [[[FIRST, 1]]], held: [[FIRST + 4, 1]] }

  expect(await findStored({ ask: async () => answer }, FACTS, QUEUE, 5)).toEqual([[FIRST + 1, 4]])
})

test('a comparison has no result until the leader reports its promoted index (PLAN-4)', async () => {
  expect(await findStored({ ask: async () => ({ held: [] }) }, FACTS, QUEUE, 5)).toBeUndefined()
})
