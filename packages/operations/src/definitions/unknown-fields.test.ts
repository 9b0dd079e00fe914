import { expect, test } from 'vitest'
import { unknownFieldWarnings } from './unknown-fields.ts'

const warningTexts = (document) => unknownFieldWarnings(document).map(({ text }) => text)

test.each([
  [{ bindings: [{ routingKey: 'a' }] }, 'unknown field "routingKey" is ignored. Did you mean "routing_key"?'],
  [{ queues: [{ 'auto-delete': true }] }, 'Did you mean "auto_delete"?'],
  [{ queues: [{ durabel: true }] }, 'Did you mean "durable"?'],
  [{ queues: [{ owner: 'billing' }] }, 'unknown field "owner" is ignored'],
  [{ users: [{ passwordHash: '' }] }, 'Did you mean "password_hash"?'],
  [{ policies: [{ apply_to: 'queues' }] }, 'Did you mean "apply-to"?'],
  [{ vhosts: [{ metadata: { defaultQueueType: 'quorum' } }] }, 'in "metadata" is ignored. Did you mean'],
  [{ parameters: [{ component: 'operator_policy', value: { applyTo: 'queues' } }] }, 'Did you mean "apply-to"?'],
  [{ queues: [{ arguments: { 'x-mesage-ttl': 1 } }] }, 'has no effect. Did you mean "x-message-ttl"?'],
  [{ queues: [{ arguments: { 'dead-letter-exchange': 'x' } }] }, 'Did you mean "x-dead-letter-exchange"?'],
  [{ exchanges: [{ arguments: { 'x-alternate-exchange': 'x' } }] }, 'Did you mean "alternate-exchange"?'],
  [{ bindings: [{ arguments: { x_match: 'any' } }] }, 'Did you mean "x-match"?'],
  [{ topicPermissions: [{}] }, 'unknown section. Did you mean "topic_permissions"?'],
  [{ queue: { name: 'q' } }, 'unknown section. Did you mean "queues"?'],
])('%j gets a warning', (document, text) => {
  expect(warningTexts(document)).toEqual([expect.stringContaining(text)])
})

test('comments, the arguments of applications and the further fields of exports get no warning', () => {
  const document = {
    rabbitmq_definition_format: 'cluster',
    metadata: { description: '' },
    users: [{ hashing_algorithm: 'rabbit_password_hashing_sha256', _comment: '' }],
    vhosts: [{ limits: [] }],
    queues: [{ type: 'quorum', '//': '', arguments: { 'x-queue-type': 'quorum', 'x-team': 'billing' } }],
    bindings: [{ arguments: { 'x-match': 'all', batch: 1, match: 'final' } }],
  }
  expect(warningTexts(document)).toEqual([])
})

test('a mistake that many objects share gets one warning', () => {
  const bindings = Array.from({ length: 500 }, () => ({ source: 'in', destination: 'q', routingKey: 'a' }))
  expect(warningTexts({ bindings })).toEqual([expect.stringMatching(/^binding from 'in'.*also in 499 more/)])
})

test.each([
  { tags: ['t'] },
  { extras: [] },
  { extras: null },
  { user: 'amy' },
  { parameters: [{ component: 'shovel', value: { 'src-queue': 'q' } }] },
  { bindings: [{ arguments: { 'x-marsh': 1 } }] },
])('%j gets no warning', (document) => {
  expect(warningTexts(document)).toEqual([])
})

test.each([
  [{ extras: [1] }, '"extras" is skipped: unknown section'],
  [{ users: [{ name: 'u', arguments: { a: 1 } }] }, `user 'u': unknown field "arguments" is ignored`],
  [{ users: [{ name: 'u', metadata: { a: 1 } }] }, `user 'u': unknown field "metadata" is ignored`],
  [
    { vhosts: [{ name: 'v', metadata: { tag: 1 } }] },
    `vhost 'v': unknown field "tag" in "metadata" is ignored. Did you mean "tags"?`,
  ],
  [
    { queues: [{ name: 'q', arguments: { 'x-mesage-tl': 1 } }] },
    `queue 'q': unknown argument "x-mesage-tl" has no effect. Did you mean "x-message-ttl"?`,
  ],
])('%j gets one warning', (document, warning) => {
  expect(warningTexts(document)).toEqual([warning])
})

test('generated keys cause a limited number of short warnings', () => {
  const keys = Array.from({ length: 1001 }, (_, at) => [String(at).padEnd(200, 'k'), 1])

  const warnings = warningTexts({ users: [Object.fromEntries(keys)] })

  expect(warnings).toHaveLength(1000)
  expect(warnings[0].length).toBeLessThan(200)
})
