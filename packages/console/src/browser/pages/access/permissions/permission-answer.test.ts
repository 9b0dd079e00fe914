import type { PermissionAnswer } from '@warren/operations/types'
import { expect, test } from 'vitest'
import { answerText } from './permission-answer.ts'

test('a permission check names the deciding pattern', () => {
  const text = (allowed: boolean, kind: PermissionAnswer['by']['kind'], pattern: string | null) =>
    answerText({ allowed, by: { kind, pattern } })
  expect(text(true, 'permission', '^orders')).toBe('Allowed: the pattern “^orders” matches.')
  expect(text(false, 'permission', '')).toBe('Denied: an empty pattern matches nothing.')
  expect(text(false, 'topic_permission', '^eu')).toBe(
    'Denied: the topic permission “^eu” does not match the routing key.',
  )
  expect(text(false, 'no_permission', null)).toContain('no permissions in this vhost')
})
