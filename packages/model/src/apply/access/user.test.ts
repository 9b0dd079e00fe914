import { expect, test } from 'vitest'
import {
  addUser,
  addVhost,
  clusterAfter,
  guest,
  setPermissions,
  setTopicPermissions,
} from '../../builders.arbitrary.ts'
import { exchangeName, type Replica, vhost } from '../../metadata.arbitrary.ts'
import type { Command } from '../../schema/command.ts'

const CLEAR: Command = { kind: 'clearPermissions', user: guest, vhost }

function withTopicPermissions(): Replica {
  return clusterAfter([
    addUser('ann'),
    addVhost('v'),
    setTopicPermissions(guest),
    setTopicPermissions('ann'),
    setTopicPermissions(guest, '.*', 'v'),
  ])
}

test.each([
  [{ kind: 'deleteUser', name: guest }, ['ann /']],
  [{ kind: 'clearTopicPermissions', user: guest, vhost }, ['ann /', 'guest v']],
  [{ kind: 'deleteVhost', name: vhost }, ['guest v']],
])('%j leaves the topic permissions %j', (command, left) => {
  const replica = withTopicPermissions()

  replica.do(command)

  expect(Array.from(replica.metadata.topicPermissions(), (row) => `${row.user} ${row.vhost}`)).toEqual(left)
  expect(replica.metadata.permissionGeneration).toBe(replica.index)
})

test.each([setPermissions(guest, 'a'), setTopicPermissions(guest, 'a'), CLEAR])(
  '$kind changes the permissions only once',
  (command) => {
    const replica = withTopicPermissions()

    expect(replica.do(command).changed).toBe(true)
    expect(replica.do(command).changed).toBe(false)
  },
)

test('the permissions of an unknown user cannot be cleared', () => {
  expect(clusterAfter().refuse({ ...CLEAR, user: 'ann' }).kind).toBe('noSuchUser')
})

test.each([
  ['is short', true, 'c'],
  ['is missing', false, undefined],
  ['makes the pattern too long', false, 'c'.repeat(3000)],
])('a topic permission applies to a client id that %s: %s', (_, isAllowed, clientId) => {
  const { access } = clusterAfter([setTopicPermissions(guest, '^{client_id}')]).metadata

  expect(access.mayAccessTopic(guest, vhost, exchangeName('amq.topic'), 'read', String(clientId), clientId)).toBe(
    isAllowed,
  )
})
