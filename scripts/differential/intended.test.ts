import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { INTENDED_IN_0_4_0 } from './intended/version-0-4.ts'
import { INTENDED_IN_0_5_0 } from './intended/version-0-5.ts'
import { intendedBetween, missingNotes, VERSION_NOTES } from './intended.ts'

const page = readFileSync(VERSION_NOTES, 'utf8')

test('the version notes have every intended difference', () => {
  expect(missingNotes(page)).toEqual([])
})

test("a line in another version's notes does not count", () => {
  const moved = page.replace('## 0.4.0', '## 0.3.1')
  expect(missingNotes(moved)).toHaveLength(INTENDED_IN_0_4_0.length)
})

test('only the differences of the versions between the two apply', () => {
  expect(intendedBetween('0.3.0', '0.4.0')).toEqual(INTENDED_IN_0_4_0)
  expect(intendedBetween('0.4.0', '0.5.0')).toEqual(INTENDED_IN_0_5_0)
  expect(intendedBetween('0.4.0', '0.4.0')).toEqual([])
})

test.each([
  ['q', true],
  ['other', false],
])("the close of a transient queue's consumer needs the replacement of that queue: %s", (name, isIntended) => {
  const script = { nodes: 3, fault: { kind: 'stall', node: 1 }, seconds: 80, steps: [] }
  const client = { node: 2, queue: { name: 'q', type: 'transient', node: 1 } }
  const after = new Map([['replacement', { kind: 'replaced', name }]])
  const change = {
    script,
    fact: { kind: 'connection', client, value: 'closed' },
    was: 'open after basic.cancel',
    after,
  }
  expect(INTENDED_IN_0_5_0.some(({ covers }) => covers(change))).toBe(isIntended)
})
