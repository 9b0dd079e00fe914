import type { Queue } from '@warren/operations/types'
import { expect, test } from 'vitest'
import { type Draft, queueChange } from './queue-change.ts'

const queue = { vhost: '/', name: 'orders', durable: true, messages_ready: 10, arguments: { 'x-max-priority': 5 } }
const priorities = { id: 0, name: 'x-max-priority', kind: 'count', text: '5' } as const
const before: Draft = { name: 'orders', type: 'classic', rows: [priorities], forgets: false }

const change = (of: Queue, from: Draft, draft: Draft) => queueChange(of, { before: from, draft })

test('only changed fields are sent, and removed arguments are null', () => {
  expect(change(queue, before, { ...before, name: 'new' }).body).toEqual({ name: 'new' })
  const { body, ctl } = change(queue, before, { ...before, type: 'quorum', rows: [] })
  expect(body).toEqual({ type: 'quorum', arguments: { 'x-max-priority': null } })
  expect(ctl.join(' ')).toBe('change_queue -p / orders --type quorum --arguments {"x-max-priority":null}')
})

test('incompatible settings and an unchanged form are errors', () => {
  expect(change(queue, before, { ...before, type: 'quorum' }).problem?.text).toContain('do not support x-max-priority')
  expect(change({ ...queue, durable: false }, before, { ...before, type: 'quorum', rows: [] }).problem?.text).toContain(
    'transient',
  )
  expect(change(queue, before, before).problem?.text).toBe('No changes to save.')
})
