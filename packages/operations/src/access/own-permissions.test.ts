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

test.each([
  { action: listOwnPermissions, input: {}, result: [{ read: true }] },
  { action: showQueuePermissions, input: { vhost: '/', name: 'q' }, result: { read: true } },
])('$action.name waits for the response of an authentication backend', async ({ action, input, result }) => {
  const cluster = new OperatorCluster('a')
  const context = actingUser('external')
  let isKnown = false
  const settle = (done: () => void) => {
    isKnown = true
    done()
  }
  context.user.principal.permissions = { mayEnter: () => true, mayAccess: () => isKnown, settle }

  expect(await cluster.result(action, input, context)).toMatchObject(result)
})
