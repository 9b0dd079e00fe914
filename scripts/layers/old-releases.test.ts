import { expect, test } from 'vitest'
import { oldReleaseMentions } from './old-releases.ts'

test.each([
  '// A node of 0.6.1 omits the field.',
  '// Since version 0.2, the list has pages.',
  "if (flags.has('atomic_commits')) commit()",
  '// Needs `warren_0.4.0`.',
  "followsOldRule(enabled, 'unreachableIsDown')",
])('%s is refused outside formats/', (text) => {
  expect(oldReleaseMentions('packages/broker/src/a.ts', text)).toHaveLength(1)
  expect(oldReleaseMentions('packages/broker/src/formats/a.ts', text)).toEqual([])
})

test.each(['127.0.0.1, 10.0.1.2 and 0.0.0.0', 'RabbitMQ 3.13.7', 'a share of 0.4', "{ 'exchange_types': [] }"])(
  '%s is accepted',
  (text) => expect(oldReleaseMentions('packages/broker/src/a.ts', text)).toEqual([]),
)
