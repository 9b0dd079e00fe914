import { expect, test } from 'vitest'
import { ScriptedNode } from '../../test-support/scripted-node.ts'
import { POSITION } from '../protocol/partition-messages.ts'
import { LineageCheck } from './lineage-check.ts'

function checking(...changes) {
  const node = new ScriptedNode(...changes)
  const check = new LineageCheck(node.host)
  const results = []
  const confirm = () => check.confirm(['c'], (result) => results.push(result))
  confirm()
  return { node, results, confirm }
}

test.each([{ role: 'ram' }, { running: false }])('a member with %j need not confirm the lineage', (b) => {
  expect(checking({ members: { b } }).results).toEqual([true])
})

test('a member that has exited cannot have started a lineage', () => {
  const { node, results } = checking({ peers: { b: { isGone: true } } })
  node.answer(POSITION)

  expect(results).toEqual([true])
})

test('waiting callers share a failure, and a later caller asks again', () => {
  const { node, results, confirm } = checking()
  confirm()
  node.answer(POSITION, { lineage: 6, isCutOff: false, term: 2, index: 10, voters: [] })
  expect(results).toEqual([false, false])
  expect(node.asked(POSITION)).toEqual([])

  confirm()
  expect(node.asked(POSITION)).toEqual(['b'])
})
