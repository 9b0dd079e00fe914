import { expect, test } from 'vitest'
import { partedBefore } from '../apply/formats/flag-rewrites.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { livesAlone } from '../history/node-life.ts'
import { allFlagsExcept } from '../metadata.arbitrary.ts'
import { withQuorum } from '../schema/quorum.ts'
import { withParted } from './parted.ts'
import { ALL, placedQueue, QUORUM } from './placement.arbitrary.ts'
import { nextEpoch } from './placement.ts'

test('a transient queue has no parted replicas, because a stopped node loses its copy', () => {
  const { replica, queue } = placedQueue({ ...ALL, mirrors: 'b', syncSet: 'ab', down: 'b' })
  const left = { ...queue, durable: false, syncSet: ['a'] }

  expect(withParted(replica.state, queue, left).parted).toEqual([])
  expect(partedBefore(replica.state, left).parted).toEqual([])
})

test('a member of the sync set is never parted', () => {
  const { replica, queue } = placedQueue({ ...ALL, mirrors: 'b', syncSet: 'ab', down: 'ab', state: 'down' })

  expect(partedBefore(replica.state, queue).parted).toEqual([])
  expect(withParted(replica.state, queue, { ...queue, parted: ['b'] }).parted).toEqual([])
})

test('the replica that has left last is listed once, at the end', () => {
  const { replica, queue } = placedQueue({ ...ALL, mirrors: 'bc', syncSet: 'ab', parted: 'bc' })

  expect(withParted(replica.state, queue, { ...queue, syncSet: ['a'] }).parted).toEqual(['c', 'b'])
})

test('enabling another flag does not mark a mirror that is down as parted', () => {
  const { replica } = placedQueue({ ...ALL, mirrors: 'b', down: 'b', featureFlags: allFlagsExcept(oldFlag('shovels')) })

  replica.do({ kind: 'enableFeatureFlag', name: 'shovels' })

  expect(replica.queue('q')?.parted).toEqual([])
})

test('a queue with a parted replica does not live alone', () => {
  expect(livesAlone(placedQueue({ parted: 'b' }).queue)).toBe(false)
})

test.each([
  ['a parted replica', { parted: 'b' }, [2, 3]],
  ['no other copy', {}, [3]],
  [
    'a parted replica, before the feature flag',
    { parted: 'b', featureFlags: allFlagsExcept(oldFlag('warren_0.7.0')) },
    [3],
  ],
])('the epochs that a queue without mirrors remembers with %s', (_, facts, remembered) => {
  const { replica, queue } = placedQueue(facts)
  const moved = { ...queue, epoch: 2, epochs: [{ epoch: 2, begunAt: 7, leader: 'a' }] }

  const { epochs } = nextEpoch(replica.state, moved, { successor: 'a', index: 100 })

  expect(epochs.map(({ epoch }) => epoch)).toEqual(remembered)
})

test('the quorum follows a sync set of the same size with other members (QUORUM-3)', () => {
  const { queue } = placedQueue({ ...QUORUM, mirrors: 'bc', syncSet: 'ac', parted: 'b', quorum: 'ab' })

  expect(withQuorum(queue).quorum).toEqual(['a', 'c'])
})
