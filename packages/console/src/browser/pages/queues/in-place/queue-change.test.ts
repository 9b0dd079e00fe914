import { expect, test } from 'vitest'
import { type Draft, queueChange } from './queue-change.ts'

const queue = { vhost: '/', name: 'orders', durable: true, messages_ready: 10, arguments: { 'x-max-priority': 5 } }
const priorities = { id: 0, name: 'x-max-priority', kind: 'count', text: '5' } as const
const limit = { id: 1, name: 'x-max-length', kind: 'count', text: '4' } as const
const before: Draft = { name: 'orders', type: 'classic', rows: [priorities], forgets: false }

test('only what differs is sent, and what is taken away as null', () => {
  expect(queueChange(queue, before, { ...before, name: 'new' }).body).toEqual({ name: 'new' })
  const { body, ctl } = queueChange(queue, before, { ...before, type: 'quorum', rows: [] })
  expect(body).toEqual({ type: 'quorum', arguments: { 'x-max-priority': null } })
  expect(ctl.join(' ')).toBe('change_queue -p / orders --type quorum --arguments {"x-max-priority":null}')
})

test('what cannot go together is a problem, and so is no change at all', () => {
  expect(queueChange(queue, before, { ...before, type: 'quorum' }).problem).toContain('no priorities')
  expect(queueChange({ ...queue, durable: false }, before, { ...before, type: 'quorum', rows: [] }).problem).toContain(
    'transient',
  )
  expect(queueChange(queue, before, before).problem).toBe('Nothing is changed.')
})

test('a limit below what waits is a loss, unless the queue refuses instead', () => {
  const draft = { ...before, rows: [priorities, limit] }
  expect(queueChange(queue, before, draft).losses).toEqual(['6 messages will be dropped, the oldest first'])
  const refusing = { ...queue, effective_policy_definition: { overflow: 'reject-publish' } }
  expect(queueChange(refusing, before, draft).losses).toEqual([])
})
