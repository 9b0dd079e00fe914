import { expect, test } from 'vitest'
import { currentCluster, hare, mole, nodeDown, setDraining, vole } from '../../../model/src/metadata.arbitrary.ts'
import { ownerOf } from './owner-of.ts'

const KEYS = Array.from({ length: 60 }, (_, index) => `shovel-${index}`)

function owners(members: Parameters<typeof ownerOf>[1]) {
  const all = [...members]
  return KEYS.map((key) => ownerOf(key, all))
}

test('every member gets a share, whatever the order of the members', () => {
  const members = [...currentCluster([hare, mole, vole]).metadata.members()]
  expect(new Set(owners(members))).toEqual(new Set([hare, mole, vole]))
  expect(owners(members.toReversed())).toEqual(owners(members))
})

test.each([nodeDown(vole, 1), setDraining(vole, 1)])('$kind moves only the share of that member', (command) => {
  const replica = currentCluster([hare, mole, vole])
  const before = owners(replica.metadata.members())
  replica.do(command)

  const hasMoved = owners(replica.metadata.members()).map((owner, index) => owner !== before[index])
  expect(hasMoved).toEqual(before.map((owner) => owner === vole))
})

test('a draining member is chosen if there is no other', () => {
  const [member] = currentCluster([hare]).metadata.members()
  expect(ownerOf('s', [{ ...member, isDraining: true }])).toBe(hare)
})
