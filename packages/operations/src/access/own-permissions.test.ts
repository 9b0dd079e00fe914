import { expect, test } from 'vitest'
import { actingUser, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { listOwnPermissions, showExchangePermissions, showQueuePermissions } from './own-permissions.ts'

const OWN = { vhost: '/', has_access: true, configure: false, write: true, read: false }

function clusterWithAmy() {
  const cluster = new OperatorCluster('a')
  cluster.addVhost('v')
  cluster.addUser('amy', { write: '^amq\\.default$', read: '^$' })
  return cluster
}

test.each([
  ['management', [OWN]],
  ['monitoring', [OWN, { vhost: 'v', has_access: false }]],
])('a user with the tag %s gets the permissions in each visible vhost', async (tag, rows) => {
  expect(await clusterWithAmy().result(listOwnPermissions, {}, actingUser('amy', tag))).toMatchObject(rows)
})

test.each([
  ['queue', true, showQueuePermissions],
  ['exchange', false, showExchangePermissions],
])('writing to the default exchange allows publishing to any %s: %s', async (_, publish, action) => {
  expect(await clusterWithAmy().result(action, { vhost: '/', name: 'x' }, actingUser('amy'))).toMatchObject({
    write: false,
    publish,
  })
})

test('the permissions of an authentication backend are reported once it has responded', async () => {
  const cluster = new OperatorCluster('a')
  const context = actingUser('external')
  let isKnown = false
  const settle = (done: () => void) => {
    isKnown = true
    done()
  }
  context.user.principal.permissions = { mayEnter: () => true, mayAccess: () => isKnown, settle }

  expect(await cluster.result(listOwnPermissions, {}, context)).toMatchObject([{ read: true }])
  expect(await cluster.result(showQueuePermissions, { vhost: '/', name: 'q' }, context)).toMatchObject({ read: true })
})
