import { expect, test } from 'vitest'
import { ALL, exactly, placedQueue, QUORUM, STREAM } from '../state/placement.arbitrary.ts'
import { cannotForm, initialMajority } from './quorum.ts'
import { replicaCount, replicasWanted } from './replica-count.ts'

const sized = (size) => ({ arguments: { ...QUORUM.arguments, 'x-quorum-initial-group-size': size } })

test.each([
  [undefined, 4],
  [{ from: 'b', to: 'd' }, 3],
  [{ from: 'd', to: 'd', isRequested: true }, 4],
])('a leader and three mirrors with the move %j are %i replicas', (move, expected) => {
  expect(replicaCount(placedQueue({ ...QUORUM, mirrors: 'bcd', move }).queue)).toBe(expected)
})

test.each([
  ['an unmirrored queue', 1, {}],
  ['a queue on all nodes', 2, ALL],
  ['a queue with exactly 3', 3, exactly(3)],
  ['a queue with exactly 7', 5, exactly(7)],
  ['a stream without a size', 3, STREAM],
  ['a quorum queue of size 4', 4, sized(4)],
  ['a quorum queue of size 1', 2, sized(1)],
])('%s and one mirror wants %i replicas among five members', (_, expected, given) => {
  expect(replicasWanted(placedQueue({ ...given, mirrors: 'b' }).queue, 5)).toBe(expected)
})

test.each([
  [5, 'bcde', 3],
  [5, 'b', 2],
  [3, 'bcde', 2],
])('a group of size %i with the mirrors %s is formed by %i replicas (QUORUM-4)', (size, mirrors, expected) => {
  expect(initialMajority(placedQueue({ ...sized(size), mirrors }).queue)).toBe(expected)
})

test.each([
  [true, '', true],
  [true, 'b', false],
  [false, '', false],
])('a queue that is forming (%s) with the running mirrors %j cannot form: %s', (isForming, running, expected) => {
  const { queue } = placedQueue({ ...QUORUM, mirrors: 'bc', isForming })
  expect(cannotForm(queue, (node) => running.includes(node))).toBe(expected)
})
