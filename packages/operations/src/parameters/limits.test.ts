import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { checkLimits, clearLimits, limitsCommand, listLimits, listUserUsage, localLimitRows } from './limits.ts'
import { listParameters, listUserLimits } from './parameter-lists.ts'

const VHOST = { kind: 'vhost', name: '/' }
const AMY = { kind: 'user', name: 'amy' }
const RATE = { 'max-messages-per-second': 100 }

function limitedCluster() {
  const cluster = new OperatorCluster('ab')
  cluster.addUser('amy')
  cluster.declare('q')
  cluster.apply(limitsCommand(VHOST, { 'max-length-bytes': -1, 'max-queues': 2, 'max-connections': 0 }))
  cluster.apply(limitsCommand(AMY, RATE))
  cluster.at('a').app.clients.listLimitUsage = () => [
    { ...VHOST, connections: 1, lengthBytes: 9 },
    { ...AMY, connections: 1, messagesPerSecond: 10 },
  ]
  cluster.at('b').app.clients.listLimitUsage = () => [
    { ...VHOST, connections: 2 },
    { ...AMY, connections: 2 },
  ]
  return cluster
}

test('limits must be an object', () => {
  expect(checkLimits('vhost', 5)).toEqual(fail(expect.stringContaining('should be an object')))
})

test('limits are listed with the usage of all nodes, the highest relative usage first', async () => {
  expect((await limitedCluster().result(listLimits)).rows).toEqual([
    { ...VHOST, limit: 'max-connections', used: 3, max: 0 },
    { ...VHOST, limit: 'max-queues', used: 1, max: 2 },
    { ...AMY, limit: 'max-messages-per-second', used: 10, max: 100 },
    { ...VHOST, limit: 'max-length-bytes', used: 9, max: -1 },
  ])
})

test.each([
  ['a', 1, 1],
  ['b', 0, 2],
])('node %s reports its own part of the usage, so that queues count once', (id, queues, connections) => {
  expect(localLimitRows(limitedCluster().at(id), 'vhost')).toMatchObject([
    { limit: 'max-queues', used: queues },
    { limit: 'max-connections', used: connections },
  ])
})

test('the usage includes a rate only while it is limited', async () => {
  const used = { 'max-connections': 3, 'max-channels': 0, 'max-length-bytes': 0, 'max-messages-per-second': 10 }

  expect(await limitedCluster().result(listUserUsage, { user: 'amy' })).toEqual([{ user: 'amy', limits: RATE, used }])
})

test('the usage is listed for users without limits too', async () => {
  expect(await limitedCluster().result(listUserUsage)).toHaveLength(2)
})

test.each([
  [undefined, [{ name: 'amy', limits: RATE }]],
  ['guest', []],
])('the configured limits of the user %s are %j', async (user, rows) => {
  expect(await limitedCluster().result(listUserLimits, { user })).toEqual(rows)
})

test('the lists refuse an unknown owner', async () => {
  const cluster = limitedCluster()

  expect(await cluster.run(listUserUsage, { user: 'eve' })).toMatchObject(failure('missing'))
  expect(await cluster.run(listUserLimits, { user: 'eve' })).toMatchObject(failure('noSuchUser'))
  expect(await cluster.run(listParameters, { vhosts: ['v'] })).toMatchObject(failure('noSuchVhost'))
})

test('clearing all limits removes their parameter', async () => {
  const cluster = limitedCluster()

  await cluster.result(clearLimits, { owner: VHOST })

  expect(await cluster.result(listParameters, { vhosts: ['/'] })).toEqual([])
})
