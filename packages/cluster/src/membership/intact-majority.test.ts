import { FEATURE_FLAG_NAMES } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { IntactMajority } from './intact-majority.ts'

test.each([
  ['yields to two nodes that agree', { a: 1, b: 2, c: 2 }, 1],
  ['keeps its metadata if all three histories differ', { a: 1, b: 2, c: 3 }, 0],
])('MAJORITY-3: a node %s', (_title, termIds, yields) => {
  const members = Object.keys(termIds).map((id) => ({ id, role: 'disc' }))
  const host = {
    self: members[0],
    metadata: { featureFlags: new Set(FEATURE_FLAG_NAMES), members: () => members },
    promotions: { own: 0 },
    log: { warn: () => {} },
    peers: () => [],
    isStandby: () => false,
    isReplaying: () => false,
    mismatch: (id) => (id === 'a' ? undefined : 'diverged'),
    historyOf: (id) => ({ starts: [{ term: 2, index: 5, id: termIds[id] }], commitIndex: 9, term: 2, isWhole: true }),
  }
  const supersede = vi.fn()
  new IntactMajority(host, supersede).tick(false)
  expect(supersede).toHaveBeenCalledTimes(yields)
})
