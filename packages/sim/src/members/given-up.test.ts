import { expect, test } from 'vitest'
import { World } from '../world/world.ts'
import { GivenUpDisks } from './given-up.ts'

const nodeOf = (id) => ({ id, disk: { copy: () => undefined } })

test('a disk is given up only if its node was both unknown to a forced start and refused', () => {
  const [both, onlyUnknown, onlyRefused] = ['n1', 'n2', 'n3'].map(nodeOf)
  const givenUp = new GivenUpDisks(new World(1), () => [both, onlyUnknown, onlyRefused])
  for (const { id } of [both, onlyUnknown]) givenUp.unknownToForced(id)
  for (const node of [both, onlyRefused]) givenUp.startRefused(node)

  expect(givenUp.has(both.id)).toBe(true)
  expect(givenUp.has(onlyUnknown.id), 'a node that was not refused').toBe(false)
  expect(givenUp.has(onlyRefused.id), 'a refusal that no forced start explains').toBe(false)
})
