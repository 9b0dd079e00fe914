/** `Grants` by itself. `grants.test.ts` has the permissions of each request. */
import { expect, test } from 'vitest'
import { queueDeclaration, ScriptedNode } from '../../test-support/scripted-node.ts'

const READ = { access: 'read', kind: 'queue', name: 'q' }
const OWNER = { vhost: '/', user: 'guest' }

function start() {
  const node = new ScriptedNode()
  const { grants } = node.open().session
  const hold = (holder: string) => grants.hold(holder, [READ], () => node.effects.push(`${holder} revoked`))
  return { node, grants, hold }
}

test.each([
  [{ kind: 'vhost' }, { kind: 'vhostAccessRefused' }],
  [READ, { kind: 'accessRefused', access: 'read', entity: 'queue', name: 'q' }],
  [
    { ...READ, name: '' },
    { kind: 'accessRefused', access: 'read', entity: 'queue', name: '' },
  ],
  [
    { ...READ, kind: 'exchange' },
    { kind: 'accessRefused', access: 'read', entity: 'exchange', name: 'q' },
  ],
  [
    { ...READ, kind: 'exchange', name: '' },
    { kind: 'accessRefused', access: 'read', entity: 'exchange', name: 'amq.default' },
  ],
])('the missing permission %j is reported as %j', (permission, error) => {
  const { node, grants } = start()
  node.service.commit({ kind: 'clearPermissions', ...OWNER })
  expect(grants.check([permission])).toEqual({ ok: false, error: { ...error, ...OWNER } })
  expect(() => grants.authorizeAll([permission])).toThrow(error.kind)
})

test('a command is granted only with the permissions that it needs', () => {
  const { node, grants } = start()
  node.service.permit('guest', { configure: '^mine$' })
  expect(grants.authorizeCommand(queueDeclaration('mine'))).toEqual(queueDeclaration('mine'))
  expect(() => grants.authorizeCommand(queueDeclaration('other'))).toThrow('accessRefused')
})

test('a holder is notified once, unless it has released its grants, also if it came after the last recheck', () => {
  const { node, grants, hold } = start()
  for (const holder of ['first', 'released']) hold(holder)
  grants.release('released')
  grants.recheck()
  expect(node.take()).toEqual([])
  node.service.permit('guest', { read: '' })
  grants.recheck()
  hold('late')
  grants.recheck()
  expect(node.take()).toEqual(['first revoked', 'late revoked'])
})
