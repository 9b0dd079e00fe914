import { expect, test } from 'vitest'
import { winsOver } from './partition-messages.ts'

test.each([
  ['more promotions', { promotions: 2, connections: 0 }],
  ['more connections', { connections: 2, nodes: 1 }],
  ['more nodes', { nodes: 3, firstName: 'c' }],
  ['the first name', { firstName: 'a' }],
])('the side with %s wins, whatever the later criteria say', (_, difference) => {
  const loser = { promotions: 1, connections: 1, nodes: 2, firstName: 'b' }
  const winner = { ...loser, ...difference }

  expect(winsOver(winner, loser)).toBe(true)
  expect(winsOver(loser, winner)).toBe(false)
})
