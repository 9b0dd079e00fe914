import { expect, test } from 'vitest'
import { addStandby } from '../builders.arbitrary.ts'
import { previewRemoval } from '../dry-run/previews.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept } from '../metadata.arbitrary.ts'
import { ALL, placedQueue, QUORUM } from '../state/placement.arbitrary.ts'
import { losesEveryCopy, removalLoss } from './removal-loss.ts'

const EVERY_ROLE = {
  leader: 'a',
  mirrors: [...'bcde'],
  syncSet: [...'ab'],
  quorum: [...'abc'],
  parted: [...'cdf'],
  standby: 'g',
  extraStandbys: { nodes: ['h'], movingTo: 'h' },
}

test.each([
  ['i', { kind: 'nothing' }],
  ['f', { kind: 'partedCopy' }],
  ['h', { kind: 'standbyReplica', isLast: false }],
  ['g', { kind: 'standbyReplica', isLast: true }],
  ['abf', { kind: 'replica' }],
  ['abc', { kind: 'messages', fallback: 'mirror' }],
  ['abcde', { kind: 'messages', fallback: 'parted' }],
  ['fedcba', { kind: 'messages', fallback: 'none' }],
])('the removal of the nodes %s loses %o', (nodes, loss) => {
  expect(removalLoss({ featureFlags: new Set() }, EVERY_ROLE, [...nodes])).toMatchObject(loss)
})

const PLACEMENTS = [
  {},
  { parted: 'b' },
  { ...ALL, mirrors: 'b' },
  { ...ALL, mirrors: 'b', parted: 'b' },
  { ...ALL, mirrors: 'bc', syncSet: 'ab' },
  { ...QUORUM, mirrors: 'bc', quorum: 'ab', parted: 'cb' },
]
const SITES = [{}, { hasStandby: true }, { hasStandby: true, featureFlags: allFlagsExcept(oldFlag('warren_0.5.0')) }]

test.each(PLACEMENTS)('the loss agrees with the removal itself (REMOVAL-1): %j', async (placement) => {
  for (const { hasStandby, featureFlags } of SITES) {
    const { replica, queue } = placedQueue({ ...placement, down: 'abc', state: 'down', featureFlags })
    const { metadata } = replica
    if (hasStandby) replica.do(addStandby('x'))

    for (const node of 'abcd') {
      const loss = removalLoss(metadata, metadata.queueByUid(queue.uid), [node])
      const { deleted, restored, incomplete } = (await previewRemoval(metadata, node, async () => {})).value
      expect(losesEveryCopy(loss), 'deleted').toBe(deleted.length > 0)
      expect(loss.standby === 'restored', 'restored').toBe(restored.length > 0)
      expect(loss.kind === 'messages', 'any loss').toBe([...deleted, ...restored, ...incomplete].length > 0)
    }
  }
})

test('the removal of a yielded replica loses no message', () => {
  const queue = { ...EVERY_ROLE, yielded: ['d'] }
  expect(removalLoss({ featureFlags: new Set() }, queue, ['d'])).toEqual({ kind: 'replica' })
})
