import { expect, test } from 'vitest'
import { grantedBy, type ScopeRules } from './scopes.ts'
import { TokenPermissions } from './token-permissions.ts'
import type { Claims } from './wildcard.ts'

const RULES: ScopeRules = {
  id: 'rabbitmq',
  type: 'broker',
  scopePrefix: 'rabbitmq.',
  scopesKeys: ['extra.roles', 'https://example.org/roles'],
  scopeAliases: new Map([['developer', ['rabbitmq.tag:management', 'rabbitmq.read:*/*']]]),
}

function permissionsOf(claims: Claims): TokenPermissions {
  const facts = { tags: [], grants: [], ...grantedBy(claims, RULES), name: 'ann', expiresAtMs: 1 }
  return new TokenPermissions(facts, { read: async () => facts, wallMs: () => 0, changed() {}, changesAt() {} })
}

test.each([
  ['%2F/orders.*', '/', 'orders.new', true],
  ['%2F/orders.*', '/', 'ordersXnew', false],
  ['%2F/orders.*', 'other', 'orders.new', false],
  ['my-vhost/order-events', 'my-vhost', 'order-events', true],
  ['*/a*b*a', '/', 'aba', true],
  ['*/ab*ba', '/', 'aba', false],
  ['*/a%2Ab+c', '/', 'a*b c', true],
  ['*/a%2Ab', '/', 'axb', false],
  ['*/{vhost}-{sub}.*', 'shop', 'shop-ann.in', true],
  ['*/{vhost}-{sub}.*', 'shop', 'shop-bob.in', false],
  ['*/{nickname}', '/', 'payroll', false],
  ['*/{nickname}', '/', '*', true],
  ['*/q/key', '/', 'q', true],
  ['%/q', '%', 'q', false],
  ['q', 'q', 'q', false],
  ['*/*/*/*', '/', 'q', false],
  [`*/${'*a'.repeat(50)}b`, '/', 'a'.repeat(255), false],
])('read:%s on vhost %s and queue %s: %s', (pattern, vhost, name, expected) => {
  const permissions = permissionsOf({ sub: 'ann', nickname: '*', scope: `rabbitmq.read:${pattern}` })
  expect(permissions.mayAccess(vhost, 'read', 'queue', name)).toBe(expected)
  expect(permissions.mayAccess(vhost, 'write', 'queue', name)).toBe(false)
})

test('scopes with another prefix, an unknown permission or a wrong type are ignored', () => {
  const scope = ['other.read:*/*', 'rabbitmq.own:x/y', 7, 'rabbitmq.configure:x/y', 'rabbitmq.tag:monitoring']
  expect(grantedBy({ scope }, RULES)).toMatchObject({ tags: ['monitoring'], grants: [{ permission: 'configure' }] })
})

test('only a scope with three parts allows routing keys of a topic exchange', () => {
  const permissions = permissionsOf({ scope: 'rabbitmq.write:*/* rabbitmq.read:*/* rabbitmq.write:*/amq.topic/a.*' })
  expect(permissions.mayAccessTopic('/', 'amq.topic', 'write', 'a.order')).toBe(true)
  expect(permissions.mayAccessTopic('/', 'amq.topic', 'write', 'b.order')).toBe(false)
  expect(permissions.mayAccessTopic('/', 'amq.topic', 'read', '#')).toBe(false)
})

test.each<[Claims, string[]]>([
  [{ scope: 'developer' }, ['management']],
  [{ 'https://example.org/roles': ['developer'] }, ['management']],
  [{ extra: [{ roles: 'rabbitmq.tag:a' }, { roles: { rabbitmq: ['tag:b', 'read:*/*'] } }] }, ['a', 'b']],
  [{ authorization: { permissions: [{ scopes: ['rabbitmq.read:*/*'] }, { rsname: 'x' }] } }, []],
])('scopes are found in %j', (claims, tags) => {
  expect(grantedBy(claims, RULES)).toMatchObject({ tags, grants: [{ permission: 'read' }] })
  expect(permissionsOf(claims).mayAccess('any', 'read', 'queue', 'any')).toBe(true)
})

test('a rich authorization request grants its actions if type and cluster match', () => {
  const claims = {
    authorization_details: [
      { type: 'broker', locations: ['cluster:rabbit*/vhost:shop/queue:q*'], actions: ['read', 'monitoring'] },
      { type: 'broker', locations: 'cluster:other', actions: 'administrator' },
      { type: 'other', locations: 'cluster:rabbitmq', actions: 'write' },
      null,
    ],
  }
  expect(grantedBy(claims, RULES)).toMatchObject({ tags: ['monitoring'], grants: [{ permission: 'read' }] })
  expect(['q1', 'x'].map((name) => permissionsOf(claims).mayAccess('shop', 'read', 'queue', name))).toEqual([
    true,
    false,
  ])
})

test('a colon in the location of a rich authorization request belongs to the name', () => {
  const detail = { type: 'broker', locations: 'cluster:rabbitmq/queue:*:eu', actions: 'read' }
  const permissions = permissionsOf({ authorization_details: [detail] })
  expect(['orders:eu', 'orders:us'].map((name) => permissions.mayAccess('/', 'read', 'queue', name))).toEqual([
    true,
    false,
  ])
})

test('a token with too many scopes is refused', () => {
  expect(grantedBy({ scope: Array.from({ length: 3000 }, (_, i) => `rabbitmq.tag:${i}`) }, RULES)).toBeUndefined()
})
