import { beforeEach, expect, test } from 'vitest'
import { IDS, NAMES } from '../../../test-support/fake-app.ts'
import { declared, declareQueue, foundCluster, startMember, synchronise } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

const DONE = { kind: 'ok' }
const refused = (text: string) => ({ kind: 'error', exitCode: 69, text: `Error:\n${text}` })
let node: FakeNode

beforeEach(() => {
  node = new FakeNode('a')
  foundCluster(node, { members: ['a'] })
  declareQueue(node, 'q', { type: 'quorum' })
  declareQueue(node, 'plain')
})

async function reply(command: string, ...given: readonly string[]): Promise<unknown> {
  return (await run(node, command, given)).reply
}

test('a member is added where a node runs, and taken out unless it is the last one', async () => {
  expect(await reply('add_member', 'q', NAMES.b)).toEqual(refused('node_not_running'))
  startMember(node, 'b')
  for (let time = 0; time < 2; time += 1) expect(await reply('add_member', 'q', NAMES.b)).toEqual(DONE)
  expect(declared(node.running, 'q').mirrors).toEqual([IDS.b])
  for (let time = 0; time < 2; time += 1) expect(await reply('delete_member', 'q', NAMES.b)).toEqual(DONE)
  expect(await reply('delete_member', 'q', 'rabbit@none')).toEqual(DONE)
  expect(await reply('delete_member', 'q', NAMES.a)).toEqual(refused('last_node'))
})

test('queues of another type, and those that are not there, are refused', async () => {
  const members = 'Cannot add members to a classic queue'
  expect(await reply('quorum_status', 'plain')).toEqual(refused('Cannot get quorum status of a classic queue'))
  expect(await reply('add_member', 'plain', NAMES.a)).toEqual(refused(members))
  expect(await reply('delete_member', 'plain', NAMES.a)).toEqual(refused(members))
  for (const command of ['quorum_status', 'add_member', 'delete_member']) {
    const node = command === 'quorum_status' ? [] : [NAMES.a]
    expect(await reply(command, 'none', ...node)).toEqual(refused('not_found'))
  }
})

test('the status names each replica and what it does', async () => {
  startMember(node, 'b')
  await reply('add_member', 'q', NAMES.b)
  const row = { 'Snapshot Index': 'undefined', Term: 1, 'Machine Version': 0, 'Log Index': 0, 'Commit Index': 0 }
  expect(await reply('quorum_status', 'q')).toMatchObject({
    value: [
      { ...row, 'Node Name': NAMES.a, 'Raft State': 'leader' },
      { 'Node Name': NAMES.b, 'Raft State': 'follower' },
    ],
  })
})

test('grow adds a replica to all queues or to those with an even number, shrink takes all out', async () => {
  startMember(node, 'b')
  const changed = (size: number, result = 'ok') => ({ kind: 'ok', value: [{ vhost: '/', name: 'q', size, result }] })
  expect(await reply('grow', NAMES.b, 'some')).toMatchObject({ exitCode: 65 })
  expect(await reply('grow', NAMES.b, 'even')).toEqual({ kind: 'ok', value: [] })
  expect(await reply('grow', NAMES.b, 'all')).toEqual(changed(2))
  synchronise(node, 'q', 'b')
  expect(await reply('shrink', NAMES.a)).toEqual(changed(1))
  expect(declared(node.running, 'q')).toMatchObject({ leader: IDS.b, mirrors: [] })
  expect(await reply('shrink', NAMES.b)).toEqual(changed(1, 'error: the last node cannot be removed'))
})

test('a vhost may have quorum queues by default', async () => {
  const add = (name: string, type: string) =>
    run(node, 'add_vhost', [name], { options: { 'default-queue-type': type } })
  expect((await add('v1', 'quorum')).reply).toEqual(DONE)
  expect((await add('v2', 'weird')).reply).toMatchObject({ exitCode: 65 })
  const { rows } = await run(node, 'list_vhosts', [], { columns: ['name', 'default_queue_type'] })
  expect(rows).toContainEqual({ name: 'v1', default_queue_type: 'quorum' })
})

test('the initial sync check fails on a node until its new replica is in sync', async () => {
  startMember(node, 'b')
  await reply('add_member', 'q', NAMES.b)
  const replica = Object.assign(new FakeNode('b'), { running: node.running })
  const check = async () => (await run(replica, 'check_if_new_quorum_queue_replicas_have_finished_initial_sync')).reply
  expect(await check()).toEqual(refused(`queue 'q' in vhost '/' has a replica on node ${NAMES.b} that is not in sync`))
  synchronise(node, 'q', 'b')
  expect(await check()).toMatchObject(DONE)
})

test('the leader check names matching quorum queues whose leader is down', async () => {
  const command = 'check_for_quorum_queues_without_an_elected_leader'
  expect(await reply(command, '.*')).toMatchObject(DONE)
  node.running.do({ kind: 'nodeDown', node: IDS.a, incarnation: node.running.incarnation })
  expect(await reply(command, '.*')).toEqual(refused("queue 'q' in vhost '/' has no leader"))
  expect(await reply(command, '^other')).toMatchObject(DONE)
})

test('the metadata store check fails while the application is starting', async () => {
  node.appState = 'booting'
  expect(await reply('check_if_metadata_store_is_initialized')).toMatchObject({ exitCode: 69 })
})
