import { expect, test } from 'vitest'
import { encodeTargets, parseTargets } from './staged-message.ts'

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
