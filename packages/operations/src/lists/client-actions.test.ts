import { plainToTable } from '@warren/codec'
import { ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { actingUser, failure, namesOf, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { closeConnections } from '../access/close-connections.ts'
import { applicationFacts, listApplications } from './applications.ts'
import { listClients, listConsumers, showClient } from './client-actions.ts'
import { closeClientConnection, sessionsOf } from './clients.ts'

const CONNECTIONS = { what: 'connections', columns: ['name', 'user', 'vhost'] }

/** Each node has one connection with one channel and one consumer, all named after their user. */
function connected() {
  const cluster = new OperatorCluster('ab')
  const closed = []
  for (const [id, user, vhost] of [
    ['a', 'amy', '/'],
    ['b', 'bob', 'v'],
  ]) {
    const clientProperties = plainToTable({ connection_name: `${user}-1` })
    const facts = { serial: 7, name: user, user, vhost, transport: {}, channels: 1, number: 3, clientProperties }
    const select = (serials) => (serials === undefined || serials.has(7) ? [facts] : [])
    cluster.at(id).app.clients = {
      eachConnection: select,
      eachChannel: select,
      listConsumers: () => [{ vhost, channelName: user }],
      listSessions: () => [user],
      closeConnection: (serial) => serial === 7 && closed.push(user) > 0,
    }
  }
  return { cluster, closed }
}

test.each([
  ['management', undefined, ['amy']],
  ['monitoring', undefined, ['amy', 'bob']],
  ['monitoring', 'v', ['bob']],
])('with the tag %s and the vhost %s, amy sees the clients of %j', async (tag, vhost, users) => {
  const { cluster } = connected()
  const amy = actingUser('amy', tag)

  const connections = await cluster.result(listClients, { ...CONNECTIONS, vhost }, amy)
  const consumers = await cluster.result(listConsumers, { vhosts: [vhost ?? '/', 'v'], columns: ['channel_name'] }, amy)
  const { applications } = await cluster.result(listApplications, { vhost }, amy)

  expect(namesOf(connections.rows)).toEqual(users)
  expect(consumers.rows.map((row) => row.channel_name)).toEqual(users)
  expect(applications.map(applicationFacts)).toMatchObject(users.map((name) => ({ name, channels: 1 })))
})

test('a node lists its own clients first', async () => {
  const { cluster } = connected()

  expect(namesOf((await cluster.result(listClients, CONNECTIONS, cluster.at('b'))).rows)).toEqual(['bob', 'amy'])
})

test('a process id selects a connection only on its node and in its incarnation', async () => {
  const pids = ['nonsense', '<rabbit@a.2.7.0>', '<rabbit@b.1.7.0>']

  expect(namesOf((await connected().cluster.result(listClients, { ...CONNECTIONS, pids })).rows)).toEqual(['bob'])
})

test.each([
  ['connections', 'amy', ok({ channels: 1 })],
  ['channels', 'amy', ok({ number: 3 })],
  ['connections', 'bob', failure('forbidden')],
  ['connections', 'eve', failure('missing')],
])('asking for the %s of %s gives amy %j', async (what, name, outcome) => {
  expect(await connected().cluster.run(showClient, { what, name }, actingUser('amy'))).toMatchObject(outcome)
})

test.each([
  ['management', { name: 'amy' }, ['amy'], ok({ closed: 1 })],
  ['monitoring', { name: 'bob' }, [], failure('forbidden')],
  ['monitoring', { user: 'eve' }, [], failure('forbidden')],
  ['administrator', { name: 'eve' }, [], failure('missing')],
  ['administrator', { user: 'eve' }, [], ok({ closed: 0 })],
  ['administrator', {}, ['amy', 'bob'], ok({ closed: 2 })],
])('with the tag %s and the selection %j, amy closes %j', async (tag, selection, users, outcome) => {
  const { cluster, closed } = connected()

  expect(await cluster.run(closeConnections, { ...selection, reason: 'test' }, actingUser('amy', tag))).toMatchObject(
    outcome,
  )
  expect(closed).toEqual(users)
})

test('a node that does not respond fails the closing, unless failures are only logged', async () => {
  const { cluster } = connected()
  cluster.unreachable.add('b')
  const input = { pid: '<rabbit@b.1.7.0>', reason: 'test' }

  expect(await cluster.run(closeConnections, input)).toMatchObject(failure('unavailable'))
  expect(await cluster.result(closeConnections, { ...input, skipsFailures: true })).toEqual({ closed: 0 })
  expect(cluster.logged).toMatchObject([{ text: 'connection not closed', node: 'rabbit@b' }])
})

test('closing a connection that is gone is no failure', async () => {
  expect(
    await closeClientConnection(connected().cluster, { node: 'rabbit@b', incarnation: 1, serial: 8 }, 'test'),
  ).toEqual(ok(false))
})

test.each([
  ['rabbit@b', 1, ['bob']],
  ['rabbit@b', 2, null],
  ['rabbit@z', 1, null],
])('the connection on %s in incarnation %i has the sessions %j', async (node, incarnation, sessions) => {
  expect(await sessionsOf(connected().cluster, { node, incarnation, serial: 7 })).toEqual(ok(sessions))
})

test.each([
  ['active', ['single']],
  ['queue_name', []],
])('for the column %s, only the leaders of %j are asked, and once', async (column, names) => {
  const cluster = new OperatorCluster('a')
  cluster.declare('single', { 'x-single-active-consumer': true })
  cluster.declare('shared')
  cluster.app.clients.listConsumers = () => ['single', 'single', 'shared'].map((queue) => ({ vhost: '/', queue }))
  cluster.app.queueConsumers = vi.fn(async () => ok([]))

  await cluster.result(listConsumers, { vhosts: ['/'], columns: [column] })

  expect(namesOf(cluster.app.queueConsumers.mock.calls.flat())).toEqual(names)
})

test('the delay between connections does not precede the first one', async () => {
  // The delay exceeds the test's timeout.
  expect(await connected().cluster.result(closeConnections, { name: 'amy', reason: 'test', delayMs: 60_000 })).toEqual({
    closed: 1,
  })
})
