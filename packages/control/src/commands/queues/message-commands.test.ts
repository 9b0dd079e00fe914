import { expect, test } from 'vitest'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

test.each([
  ['move_messages', { delete: true, contains: '' }, 'contains must not be empty'],
  ['move_messages', { delete: true, header: 'customer=' }, 'has no value'],
  ['move_messages', { delete: true, indexes: '' }, 'non-negative integers'],
  ['move_messages', { delete: true, indexes: '1', contains: 'bob' }, 'cannot be combined'],
  ['move_messages', { delete: true, all: true, first: 1 }, 'cannot be combined'],
  ['move_messages', { delete: true, 'to-key': 'key' }, 'requires --to-exchange'],
  ['move_messages', { delete: true, 'to-queue': 'other' }, 'exactly one of'],
  ['move_messages', { delete: true, 'dry-run': 'true' }, '--dry-run : true'],
  ['move_messages', { delete: true, dry_run: true }, '--dry_run'],
  ['move_messages', { delete: true, contains: '' }, 'contains must not be empty'],
  ['restore_dropped', { all: true, first: 1 }, 'cannot be combined'],
  ['redrive', { delete: true }, '--delete'],
  ['restore_dropped', { copy: true }, '--copy'],
  ['restore_dropped', { first: 0 }, 'positive integer'],
  ['cancel_scheduled_messages', {}, 'select messages'],
])('%s refuses the options %j', async (command, options, text) => {
  const { reply } = await run(new FakeNode(), command, ['orders'], { options })
  expect(reply).toMatchObject({ kind: 'error', text: expect.stringContaining(text) })
})
