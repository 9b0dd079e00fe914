import { expect, test } from 'vitest'
import { gapText } from './gaps.ts'

const WHOLE = { availability: { has_quorum: true, missing_nodes: [] }, mayLackVhosts: false, isMonitor: true }
const NODE_DOWN = { ...WHOLE, availability: { has_quorum: true, missing_nodes: ['rabbit@b'] } }

test('a list has a gap only if something that it depends on is missing', () => {
  expect(gapText(['nodes', 'vhosts', 'users'], WHOLE)).toBeUndefined()
  expect(gapText(['vhosts'], NODE_DOWN)).toBeUndefined()
  expect(gapText(['nodes'], { ...WHOLE, mayLackVhosts: true, isMonitor: false })).toBeUndefined()
  expect(gapText(['nodes', 'vhosts'], { ...NODE_DOWN, mayLackVhosts: true })).toBe(
    'Not included: the data of rabbit@b; vhosts in which you have no permissions.',
  )
  expect(gapText(['users'], { ...WHOLE, isMonitor: false })).toContain('monitoring tag')
})

test('every list depends on the quorum', () => {
  expect(gapText([], { ...WHOLE, availability: { has_quorum: false, missing_nodes: [] } })).toContain('quorum')
})
