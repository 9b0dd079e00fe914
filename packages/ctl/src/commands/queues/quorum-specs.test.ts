import type { Json } from '@warren/rpc/client'
import { expect, test } from 'vitest'
import type { ShowContext } from '../../spec/command-spec.ts'
import { findCommand } from '../command-table.ts'

function shown(command: string, value: Json): string {
  const result = findCommand(command)?.result
  if (result?.kind !== 'facts') throw new Error(`${command} has another kind of result`)
  return result.text(value, {} as ShowContext) // It needs no context.
}

test('quorum_status draws a table, grow and shrink write lines only when there is something to tell', () => {
  expect(shown('quorum_status', [{ 'Node Name': 'rabbit@a', Term: 1 }])).toBe(
    '┌───────────┬──────┐\n│ Node Name │ Term │\n├───────────┼──────┤\n│ rabbit@a  │ 1    │\n└───────────┴──────┘\n',
  )
  expect(shown('grow', [])).toBe('')
  expect(shown('shrink', [{ vhost: '/', name: 'q', size: 2, result: 'ok' }])).toBe(
    'vhost\tname\tsize\tresult\n/\tq\t2\tok\n',
  )
})
