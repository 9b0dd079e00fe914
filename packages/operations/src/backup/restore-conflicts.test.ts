import { describe, expect, test } from 'vitest'
import {
  binding,
  containing,
  definedNode,
  exchange,
  exchangeBinding,
  operatorPolicy,
  permission,
  policy,
  queue,
  queueLimit,
  topicPermission,
  user,
} from '../../test-support/defined-node.ts'
import { keyOf } from './backup-selection.ts'
import { RestoreConflicts } from './restore-conflicts.ts'

const ONLY_Q = { targets: new Set([keyOf(queue('q'))]) }
const IMPORTED = { isImported: true, warnings: [] }
const skipped = (reason) => ({ isImported: false, warnings: containing([`not restored, because ${reason}`]) })

async function offer(existing, section, item, rules = {}) {
  const conflicts = new RestoreConflicts(definedNode(existing), {
    mayOverwrite: false,
    hasSessionOwner: async () => true,
    ...rules,
  })
  const warnings = []
  const isImported = await conflicts.admits(section, item, (text) => warnings.push(text))
  return { isImported, warnings, created: conflicts.created, createdUsers: conflicts.createdUsers }
}

describe.each([
  ['users', user('ann'), user('ann', 'secret', ['monitoring'])],
  ['vhosts', { name: 'v', description: 'old' }, { name: 'v', description: 'new' }],
  ['topic_permissions', topicPermission('guest'), topicPermission('guest', { write: '' })],
  ['policies', policy('p', '^old'), policy('p', '^new')],
  ['parameters', operatorPolicy('p', '^old'), operatorPolicy('p', '^new')],
  ['parameters', queueLimit(1), queueLimit(2)],
  ['global_parameters', { name: 'g', value: 1 }, { name: 'g', value: 2 }],
])('an object of the section %s (%#)', (section, saved, newer) => {
  test('is created and counted if the cluster lacks it', async () => {
    expect(await offer({}, section, saved)).toEqual({
      ...IMPORTED,
      created: { [section]: 1 },
      createdUsers: section === 'users' ? ['ann'] : [],
    })
  })

  test('causes no warning if the cluster has the same', async () => {
    expect(await offer({ [section]: [saved] }, section, saved)).toMatchObject(IMPORTED)
  })

  test('does not replace one with other settings', async () => {
    expect(await offer({ [section]: [newer] }, section, saved)).toMatchObject(skipped('the cluster has other settings'))
  })

  test('replaces one with other settings on request', async () => {
    expect(await offer({ [section]: [newer] }, section, saved, { mayOverwrite: true })).toEqual({
      isImported: true,
      warnings: containing([section === 'topic_permissions' ? 'are replaced' : 'is replaced']),
      created: {},
      createdUsers: [],
    })
  })
})

test('an unreadable object is passed to the import, which reports it', async () => {
  expect(await offer({}, 'users', {})).toMatchObject(IMPORTED)
})

test.each([
  ['guest', 'secret'],
  ['secret', 'guest'],
])('the password %s is not replaced with %s', async (current, saved) => {
  expect(await offer({ users: [user('ann', current)] }, 'users', user('ann', saved))).toMatchObject(
    skipped('the cluster has another password hash'),
  )
})

test('the default password with another salt is no difference', async () => {
  const place = definedNode({ users: [user('ann', 'guest, salt 1')] })
  place.node.isDefaultPassword = (hash) => hash.includes('guest')

  expect(await new RestoreConflicts(place, {}).admits('users', user('ann', 'guest, salt 2'), () => {})).toBe(true)
})

const GUEST = user('guest', 'guest', ['administrator'])
const READ_ONLY = permission('guest', { write: '' })
const DESCRIBED = { name: '/', description: 'saved' }

test.each([
  ['users', user('guest')],
  ['permissions', READ_ONLY],
  ['vhosts', DESCRIBED],
])('the %s of a new cluster are replaced', async (section, item) => {
  expect(await offer({ users: [GUEST] }, section, item)).toMatchObject({
    isImported: true,
    warnings: containing(['replaced']),
  })
})

test.each([
  ['the password of guest', { users: [user('guest', 'changed', ['administrator'])] }, 'users', user('guest')],
  ['the tags of guest', { users: [user('guest', 'guest')] }, 'users', user('guest')],
  ['the permissions of guest', { permissions: [permission('guest', { read: '' })] }, 'permissions', READ_ONLY],
  [
    'the topic permissions of guest',
    { topic_permissions: [topicPermission('guest')] },
    'topic_permissions',
    topicPermission('guest', { read: '' }),
  ],
  [
    'the permissions of another user',
    { permissions: [permission('ann')] },
    'permissions',
    permission('ann', { read: '' }),
  ],
  ['the default vhost', { vhosts: [{ name: '/', description: 'changed' }] }, 'vhosts', DESCRIBED],
])('a change of %s is kept', async (_what, existing, section, item) => {
  expect((await offer({ users: [GUEST, user('ann')], ...existing }, section, item)).isImported).toBe(false)
})

test.each([
  [permission('guest', { vhost: 'other' }), ['the user exists and has none there']],
  [permission('guest', { vhost: 'new' }), []],
  [permission('new'), []],
])('missing permissions are restored, with a warning if they may have been revoked (%#)', async (item, warnings) => {
  expect(await offer({}, 'permissions', item)).toMatchObject({ isImported: true, warnings: containing(warnings) })
})

test.each([{ user: 'ann' }, { vhost: 'other' }, { exchange: 'x' }])(
  'topic permissions that differ in %j are another object',
  async (fields) => {
    expect(
      await offer(
        { topic_permissions: [topicPermission('guest')] },
        'topic_permissions',
        topicPermission('guest', fields),
      ),
    ).toMatchObject(IMPORTED)
  },
)

describe('a missing policy', () => {
  const [harmless, routing] = [{ 'ha-mode': 'all' }, { 'alternate-exchange': 'spare' }]
  const existing = {
    queues: [queue('q'), queue('r'), queue('ruled')],
    exchanges: [exchange('x')],
    policies: [policy('current', '^ruled')],
    parameters: [operatorPolicy('cap', '^ruled')],
  }

  test.each([
    ["it applies to the unselected queue 'r'", 'policies', policy('p', '^r$', harmless), ONLY_Q],
    ["it takes precedence over policy 'current'", 'policies', policy('p', '^ruled', harmless, { priority: 1 }), {}],
    ["it takes precedence over policy 'cap'", 'parameters', operatorPolicy('p', '^ruled', undefined, 1), {}],
    ["it can remove messages from the existing queue 'q'", 'policies', policy('p', '^q$'), {}],
    ["it applies to the existing exchange 'x'", 'policies', policy('p', '^x$', routing), ONLY_Q],
  ])('is skipped if %s', async (reason, section, item, rules) => {
    expect(await offer(existing, section, item, rules)).toEqual({ ...skipped(reason), created: {}, createdUsers: [] })
  })

  test.each([
    [policy('p', '^[qx]$', harmless), ONLY_Q],
    [policy('p', '^x$', routing), {}],
    [policy('p', '', harmless, { vhost: 'new' }), {}],
  ])('is restored if it harms no existing object (%#)', async (item, rules) => {
    expect(await offer(existing, 'policies', item, rules)).toMatchObject(IMPORTED)
  })

  test('is restored despite its effects on request', async () => {
    expect(await offer(existing, 'policies', policy('p', '^q$'), { mayOverwrite: true })).toMatchObject({
      isImported: true,
      warnings: containing(['is restored, although it can remove']),
    })
  })
})

test.each([
  ['shared', ONLY_Q, skipped('it routes messages to unselected queues')],
  ['before-shared', ONLY_Q, skipped('it routes messages to unselected queues')],
  ['own', ONLY_Q, IMPORTED],
  ['before-own', ONLY_Q, IMPORTED],
  ['shared', {}, IMPORTED],
])('a binding to exchange %s is restored unless it reaches an unselected queue (%#)', async (name, rules, expected) => {
  const existing = {
    queues: [queue('q'), queue('r')],
    exchanges: ['shared', 'before-shared', 'own', 'before-own'].map((each) => exchange(each)),
    bindings: [
      binding('shared', 'r'),
      binding('own', 'q'),
      exchangeBinding('before-shared', 'shared'),
      exchangeBinding('before-own', 'own'),
    ],
  }

  expect(await offer(existing, 'bindings', exchangeBinding('amq.direct', name), rules)).toMatchObject(expected)
})

test.each([
  ['mqtt-subscription-carqos1', true, skipped('the MQTT client has connected since')],
  ['mqtt-subscription-carqos0', true, skipped('the MQTT client has connected since')],
  ['mqtt-subscription-carqos1', false, IMPORTED],
  ['mqtt-subscription-newqos1', true, IMPORTED],
  ['q', true, IMPORTED],
])(
  'a binding to %s is restored unless it changes an MQTT session in use (owner: %s)',
  async (name, hasOwner, expected) => {
    const queues = [queue('q'), queue('mqtt-subscription-carqos1')]

    expect(
      await offer({ queues }, 'bindings', binding('amq.topic', name), { hasSessionOwner: async () => hasOwner }),
    ).toMatchObject(expected)
  },
)
