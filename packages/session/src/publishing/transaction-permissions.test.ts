import { expect, test } from 'vitest'
import { openScripted } from '../../test-support/scripted-node.ts'

function start() {
  const opened = openScripted()
  const { node, channel, done } = opened
  for (const exchange of ['amq.topic', 'amq.direct']) node.service.bind(exchange, 'q', 'q')
  node.context.committer = { commit: (_commit, decided) => decided({ kind: 'committed' }) }
  channel.enableTransactions(() => {})
  const commit = () => {
    channel.endTransaction('commit', done)
    return node.run().at(-1)
  }
  const permitTopics = (exchange: string, write: string) =>
    node.service.commit({ kind: 'setTopicPermissions', user: 'guest', vhost: '/', exchange, write, read: '' })
  return { ...opened, commit, permitTopics }
}

const rolledBack = (resource: string) => ({
  kind: 'commitRolledBack',
  reason: expect.stringContaining(resource),
  cause: 'accessRefused',
})

test('a commit is rolled back if the write permission has ended, and the next one is unaffected', () => {
  const { node, client, commit } = start()
  client.publish({ exchange: 'amq.direct' })

  node.service.permit('guest', { write: 'amq.default' })
  expect(commit()).toEqual(rolledBack("exchange 'amq.direct'"))

  client.publish()
  expect(commit()).toBe('done')
})

test('each transaction checks the permission of a route that the previous one has used', () => {
  const { node, client, commit } = start()
  client.publish()
  commit()
  client.publish()

  node.service.permit('guest', { write: '' })

  expect(commit()).toEqual(rolledBack("exchange 'amq.default'"))
})

test('the CC key of a later message on the same route is checked again', () => {
  const { client, commit, permitTopics } = start()
  client.publish({ exchange: 'amq.topic' })
  client.publish({ exchange: 'amq.topic', headers: { CC: ['secret'] } })

  permitTopics('amq.topic', '^q$')

  expect(commit()).toEqual(rolledBack("topic 'secret' in exchange 'amq.topic'"))
})

test('topic permissions do not apply to a direct exchange', () => {
  const { client, commit, permitTopics } = start()
  client.publish({ exchange: 'amq.direct' })

  permitTopics('amq.direct', '^other$')

  expect(commit()).toBe('done')
})

test.each([
  ['during a transaction fails only that one', true],
  ['between transactions fails none', false],
])('a temporary loss of the vhost %s', (_, isOpen) => {
  const { node, client, commit } = start()
  client.publish()
  if (!isOpen) commit()

  node.service.commit({ kind: 'clearPermissions', user: 'guest', vhost: '/' })
  client.connection.recheckPermissions()
  node.service.permit('guest')
  if (isOpen) expect(commit()).toEqual(rolledBack('revoked'))

  client.publish()
  expect(commit()).toBe('done')
})
