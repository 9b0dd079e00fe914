import { fail, ok } from '@warren/kernel'
import { SCHEDULE_EXCHANGE } from '@warren/model'
import { expect, test } from 'vitest'
import {
  definedNode,
  delayedExchange,
  exchange,
  failure,
  inOther,
  permission,
  queue,
  succeeded,
  topicPermission,
  user,
} from '../../test-support/defined-node.ts'
import { runAction } from '../registry/run-action.ts'
import { checkPermission, previewPermission, previewPermissions } from './permission-check.ts'

const WRITE = '^(amq\\.(default|topic|direct)|events|q)$'

test.each([
  [{ user: 'nobody' }, false, 'no_user', null],
  [{ vhost: 'absent' }, false, 'no_vhost', null],
  [{ user: 'guest', vhost: 'other' }, false, 'no_permission', null],
  [{ object: 'r', action: 'write', user: 'guest' }, true, 'permission', '.*'],
  [{ object: 'amq.fanout' }, false, 'permission', WRITE],
  [{ object: 'amq.dropped.q' }, true, 'permission', WRITE],
  [{ object: 'amq.default' }, true, 'permission', WRITE],
  [{ object: SCHEDULE_EXCHANGE, action: 'read' }, false, 'no_permission', null],
  [{ object: SCHEDULE_EXCHANGE, user: 'guest' }, true, 'permission', '.*'],
  [{}, false, 'topic_permission', '^eu'],
  [{ action: 'read' }, true, 'topic_permission', '^us'],
  [{ action: 'configure' }, true, 'permission', '.*'],
  [{ routingKey: undefined }, true, 'permission', WRITE],
  [{ object: 'amq.direct' }, true, 'permission', WRITE],
  [{ object: 'events' }, true, 'permission', WRITE],
  [{ user: 'guest' }, true, 'permission', '.*'],
  [{ vhost: 'other' }, true, 'permission', '.*'],
])(
  'the check of a topic publish with the changes %j is answered with %s by %s (%#)',
  async (changes, allowed, kind, pattern) => {
    const place = definedNode({
      users: [user('ann')],
      permissions: [permission('ann', { write: WRITE }), inOther(permission('ann'))],
      topic_permissions: [topicPermission('ann'), topicPermission('ann', { exchange: 'amq.direct' })],
      exchanges: [exchange('events', 'topic')],
    })
    const question = { user: 'ann', vhost: '/', action: 'write', object: 'amq.topic', routingKey: 'us', ...changes }

    expect(await runAction(place, checkPermission, question)).toEqual(ok({ allowed, by: { kind, pattern } }))
  },
)

test('a preview matches internal queues and the default exchange by the names that permissions use', async () => {
  const place = definedNode({ queues: [queue('late'), queue('early')], exchanges: [delayedExchange('later')] })

  expect(await runAction(place, previewPermissions, { vhost: '/', read: '^late', write: 'default' })).toEqual(
    ok({
      read: { queues: ['amq.delayed.later', 'late'], exchanges: ['later'], total: 3 },
      write: { queues: [], exchanges: [''], total: 1 },
    }),
  )
})

test.each([
  [100, []],
  [101, ['100 of 101 are shown']],
])('ctl shows 100 of %i matching queues', async (length, warnings) => {
  const place = definedNode({ queues: Array.from({ length }, (_, index) => queue(`q${index}`)) })

  const matched = succeeded(await runAction(place, previewPermission, { vhost: '/', pattern: '^q' }))

  expect(previewPermission.commands[0].output.rows(matched).warnings).toEqual(warnings)
})

test('a preview names the invalid pattern', async () => {
  expect(await runAction(definedNode(), previewPermissions, { vhost: '/', write: '(' })).toEqual(
    failure('invalid', 'write: '),
  )
})

test('a preview needs an existing vhost', async () => {
  const input = { vhost: 'absent', pattern: '.' }

  expect(await runAction(definedNode(), previewPermissions, input)).toEqual(failure('missing'))
  expect(await runAction(definedNode(), previewPermission, input)).toEqual(
    fail({ kind: 'noSuchVhost', vhost: 'absent' }),
  )
})

test.each([
  ['^team\\.', { allowed: true, publish_allowed: false }],
  ['^amq\\.default$', { allowed: false, publish_allowed: true }],
])(
  'the answer about a queue says that publishing depends on amq.default, for the pattern %s',
  async (write, answer) => {
    const place = definedNode({ users: [user('ann')], permissions: [permission('ann', { write })] })
    const question = { user: 'ann', vhost: '/', action: 'write', object: 'team.jobs' }
    expect(await runAction(place, checkPermission, question)).toMatchObject(ok(answer))
  },
)
