import { expect, test } from 'vitest'
import { PublisherFence } from './publisher-fence.ts'

function fenceWith(claims: Record<string, string>, claimsMax = 10) {
  const states = new Map(Object.entries(claims).map(([name, id]) => [`amq.claim.${name}`, id]))
  return new PublisherFence({ names: () => states.keys(), get: (name) => states.get(name) }, claimsMax)
}

const batch = (sequence: number, oldest: number, more = {}) => ({ incarnation: 1, sequence, oldest, ...more })

test('answers name a fenced claim until its node has received one of them (PUBLISHER-2)', () => {
  const fence = fenceWith({ p: 'later' })
  expect(fence.admits('b', batch(5, 5, { publisher: 'p', claim: 'earlier' }))).toBe(false)
  expect(fence.admits('b', batch(6, 5))).toBe(true)
  expect(fence.fencedClaims('b')).toEqual(['earlier'])
  expect(fence.fencedClaims('c')).toBeUndefined()
  fence.admits('b', batch(7, 6))
  expect(fence.fencedClaims('b')).toBeUndefined()
})

test('beyond the limit, the least recently used claim is deleted', () => {
  const fence = fenceWith({ busy: '1', idle: '2' }, 2)
  fence.admits('b', batch(1, 1, { publisher: 'busy', claim: '1' }))
  expect(fence.evictionsFor([{ kind: 'state', name: 'amq.claim.new', value: '3' }])).toEqual([
    { kind: 'state', name: 'amq.claim.idle', value: undefined },
  ])
})

test.each([
  [{ p: 'own' }, { claim: 'own' }, true],
  [{ p: 'later' }, { claim: 'own' }, false],
  [{}, { claim: 'evicted' }, false],
  [{ p: 'later' }, {}, true],
])('with the claims %j, a batch with %j is admitted: %s (PUBLISHER-1)', (claims, more, isAdmitted) => {
  expect(fenceWith(claims).admits('b', batch(1, 1, { publisher: 'p', ...more }))).toBe(isAdmitted)
})

test('the fenced claims of a node are forgotten when it has restarted', () => {
  const fence = fenceWith({ p: 'later' })
  fence.admits('b', batch(5, 5, { publisher: 'p', claim: 'earlier' }))
  fence.admits('b', batch(1, 1, { incarnation: 2 }))
  expect(fence.fencedClaims('b')).toBeUndefined()
})

test('the limit deletes nothing but claims', () => {
  const fence = new PublisherFence({ names: () => ['group:g'], get() {} }, 0)
  const entries = [
    { kind: 'state', name: 'group:h', value: '{}' },
    { kind: 'offset', name: 'amq.claim.p', value: 1n },
  ]
  expect(fence.evictionsFor(entries)).toEqual([])
})
