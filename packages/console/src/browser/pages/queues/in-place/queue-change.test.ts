import type { Policy, Queue } from '@warren/operations/types'
import { expect, test } from 'vitest'
import { type Draft, queueChange } from './queue-change.ts'

const queue = { vhost: '/', name: 'orders', durable: true, messages_ready: 10, arguments: { 'x-max-priority': 5 } }
const priorities = { id: 0, name: 'x-max-priority', kind: 'count', text: '5' } as const
const limit = { id: 1, name: 'x-max-length', kind: 'count', text: '4' } as const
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

test('a limit below the queue length loses messages, unless overflow rejects publishes', () => {
  const draft = { ...before, rows: [priorities, limit] }
  expect(change(queue, before, draft).losses).toEqual(['6 messages will be dropped, oldest first'])
  const refusing = { ...queue, effective_policy_definition: { overflow: 'reject-publish' } }
  expect(change(refusing, before, draft).losses).toEqual([])
})

test("an imported policy's overflow overrides the argument of a quorum queue", () => {
  const definition = { overflow: 'drop-head' }
  const plain = { name: 'p', pattern: '.*', 'apply-to': 'queues', priority: 0, definition }
  const imported = { ...plain, origin: { rabbitmq_version: '4.2' } }
  const refusing = { ...queue, arguments: { 'x-overflow': 'reject-publish' }, effective_policy_definition: definition }
  const losses = (type: string, lists: object, changes: Partial<Draft> = {}) => {
    const from = { ...before, type, rows: [] }
    const options = { before: from, draft: { ...from, rows: [limit], ...changes }, ...lists }
    return queueChange({ ...refusing, policy: 'p', operator_policy: 'p' }, options).losses
  }

  expect(losses('quorum', { policies: [imported] })).toEqual(['6 messages will be dropped, oldest first'])
  expect(losses('quorum', { operatorPolicies: [imported] })).toHaveLength(1)
  expect(losses('classic', { policies: [imported] }, { type: 'quorum' })).toHaveLength(1)
  expect(losses('classic', { policies: [imported] })).toEqual([])
  expect(losses('quorum', { policies: [plain] })).toEqual([])
})

test('a limit in a policy that may match the new name or type is reported as a loss', () => {
  const policy = (pattern: string, takes: Policy['apply-to']): Policy => ({
    vhost: '/',
    name: 'short',
    pattern,
    'apply-to': takes,
    priority: 0,
    definition: { 'max-length': 4 },
  })
  const losses = (changes: Partial<Draft>, ...policies: readonly Policy[]) =>
    queueChange(queue, { before, draft: { ...before, ...changes }, policies }).losses
  expect(losses({ name: 'new' }, policy('^new$', 'queues'))).toEqual([
    '6 messages will be dropped, oldest first (with the policy short)',
  ])
  expect(losses({ name: 'new' }, policy('^other$', 'all'), policy('.*', 'exchanges'))).toEqual([])
  expect(losses({ name: 'new' }, policy('(?i)NEW', 'all'))).toHaveLength(1)
  expect(losses({ type: 'quorum' }, policy('.*', 'quorum_queues'), policy('.*', 'classic_queues'))).toHaveLength(1)
  expect(losses({ forgets: true }, policy('.*', 'all'))).toEqual([])
})

test('a new or shorter expiry is reported as a loss, unless the queue is empty', () => {
  const draft: Draft = { ...before, rows: [priorities, { id: 1, name: 'x-expires', kind: 'count', text: '5000' }] }
  const losses = (facts: Partial<Queue>) => change({ ...queue, ...facts }, before, draft).losses
  expect(losses({})).toEqual(['The queue will be deleted with its messages after 5000 ms without use'])
  expect(losses({ arguments: { 'x-expires': 9000 } })).toHaveLength(1)
  expect(losses({ arguments: { 'x-expires': 5000 } })).toEqual([])
  expect(losses({ effective_policy_definition: { expires: 1000 } })).toEqual([])
  expect(losses({ effective_policy_definition: { 'expires-strategy': 'when-empty' } })).toEqual([])
  expect(losses({ messages: 0 })).toEqual([])
})

test.each([
  [{ 'x-max-length': 4 }, { overflow: 'reject-publish' }],
  [{ 'x-expires': 5000 }, { 'expires-strategy': 'when-empty' }],
])('a rename that removes the protection of a policy from %o is reported as a loss', (table, definition) => {
  const safe = { name: 'safe', pattern: '^orders', 'apply-to': 'queues', priority: 1, definition }
  const other = { ...safe, name: 'other', pattern: 'eu$', definition: {} }
  const protectedQueue = { ...queue, arguments: table, policy: 'safe', effective_policy_definition: definition }
  const losses = (name: string, policies, operatorPolicies = []) =>
    queueChange(protectedQueue, { before, draft: { ...before, name }, policies, operatorPolicies }).losses

  expect(losses('new', [safe]), 'no policy matches').toHaveLength(1)
  expect(losses('orders-eu', [safe, { ...other, priority: 2 }]), 'a higher priority').toHaveLength(1)
  expect(losses('orders-eu', [safe, { ...other, priority: 0 }]), 'a lower priority').toEqual([])
  expect(losses('orders-eu', [safe], [{ ...other, priority: 2 }]), 'an operator policy is merged').toEqual([])
})
