import { type QueueName, SILENT_LOG, type VhostName } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { beforeEach, describe, expect, test } from 'vitest'
import { IDS, NAMES } from '../../../test-support/fake-app.ts'
import { declareQueue, foundCluster, mirrorAll, startMember, synchronise } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'
import { ControlCommands } from '../../control-commands.ts'

let node: FakeNode

beforeEach(() => {
  node = new FakeNode('a')
  foundCluster(node, { members: ['a'] })
})

/** On this node, with a mirror on the other one that is not in sync. */
function mirrorLate(name: string): void {
  declareQueue(node, name)
  mirrorAll(node)
}

async function maintenance(): Promise<unknown> {
  const { reply } = await run(node, 'cluster_status')
  return reply.kind === 'ok' ? (reply.value as Record<string, unknown>)['maintenance_status'] : reply
}

test('a drained node turns clients away and is shown to be under maintenance, until it is revived', async () => {
  startMember(node, 'b')
  node.running.peer = async () => ({ ...node.snapshot(), name: NAMES.b })
  for (let time = 0; time < 2; time += 1) {
    expect((await run(node, 'drain')).reply).toEqual({ kind: 'ok' })
    expect(node.running.isOpenToClients).toBe(false)
    expect(await maintenance()).toEqual({ 'rabbit@a': 'marked for maintenance', 'rabbit@b': 'not under maintenance' })
    expect((await run(node, 'status')).reply).toMatchObject({ value: { is_under_maintenance: true } })
  }
  for (let time = 0; time < 2; time += 1) {
    expect((await run(node, 'revive')).reply).toEqual({ kind: 'ok' })
    expect(node.running.isOpenToClients).toBe(true)
    expect(await maintenance()).toEqual({ 'rabbit@a': 'not under maintenance', 'rabbit@b': 'not under maintenance' })
  }
})

test('a node goes on serving when the cluster cannot be told', async () => {
  node.running.unavailable = { kind: 'unavailable', text: 'no leader' }
  expect((await run(node, 'drain')).reply).toMatchObject({ exitCode: 69, text: 'Error:\nno leader' })
  expect(node.running.isOpenToClients).toBe(true)
})

test('a revival fails when a port cannot be opened, and can be repeated', async () => {
  await run(node, 'drain')
  node.running.openingError = { kind: 'unavailable', text: 'AMQP port 5672 is in use' }
  expect((await run(node, 'revive')).reply).toMatchObject({ exitCode: 69, text: 'Error:\nAMQP port 5672 is in use' })
  node.running.openingError = undefined
  expect((await run(node, 'revive')).reply).toEqual({ kind: 'ok' })
  expect(node.running.isOpenToClients).toBe(true)
})

test('drain tells of queues that have nowhere to go yet', async () => {
  startMember(node, 'b')
  mirrorLate('q')
  expect((await run(node, 'drain')).reply).toMatchObject({
    kind: 'ok',
    value: { warnings: [expect.stringContaining('1 of the mirrored queues have no synchronised mirror yet')] },
  })
  synchronise(node, 'q', 'b')
  expect(node.running.metadata.queue('/' as VhostName, 'q' as QueueName)?.leader).toBe(IDS.b)
  expect((await run(node, 'drain')).reply).toEqual({ kind: 'ok' })
})

test('drain prepares the queues that it hands over before their leaders change (HANDOVER-1)', async () => {
  startMember(node, 'b')
  declareQueue(node, 'behind')
  mirrorLate('in-sync')
  synchronise(node, 'in-sync', 'b')
  await run(node, 'drain')
  expect(node.running.handOvers).toEqual([{ name: 'in-sync', leader: IDS.a }])
})

test('drain does not prepare a queue without consumers, because that would wake a dormant one', async () => {
  startMember(node, 'b')
  mirrorLate('idle')
  synchronise(node, 'idle', 'b')
  node.running.unconsumed.add('idle')
  expect((await run(node, 'drain')).reply).toEqual({ kind: 'ok' })
  expect(node.running.handOvers).toEqual([])
})

test('drain warns about the MQTT sessions that it cannot move, except on a single node', async () => {
  declareQueue(node, 'mqtt-subscription-meterqos1')
  declareQueue(node, 'orders')
  startMember(node, 'b')
  node.running.do({ kind: 'setDraining', node: IDS.b, incarnation: 1, isDraining: true })
  const warning = '1 of the MQTT sessions stay on this node and have no other replica: no other node is running'
  expect((await run(node, 'drain')).reply).toMatchObject({ value: { warnings: [expect.stringContaining(warning)] } })
  const single = new FakeNode('a')
  foundCluster(single, { members: ['a'] })
  declareQueue(single, 'mqtt-subscription-meterqos1')
  expect((await run(single, 'drain')).reply).toEqual({ kind: 'ok' })
})

test('a node is critical while it leads a mirrored queue without a synchronised mirror', async () => {
  const check = async () => (await run(node, 'check_if_node_is_mirror_sync_critical')).reply
  mirrorLate('q')
  expect(await check()).toEqual({
    kind: 'ok',
    value: {
      message: 'Node rabbit@a seems to be the only one in a single node cluster, the check does not apply',
    },
  })
  startMember(node, 'b')
  expect(await check()).toEqual({
    kind: 'error',
    exitCode: 69,
    text: "queue 'q' in vhost '/' would lose its only synchronised replica (master) if node rabbit@a is stopped",
  })
  synchronise(node, 'q', 'b')
  expect(await check()).toEqual({
    kind: 'ok',
    value: { message: 'Node rabbit@a reported no classic mirrored queues without online synchronised mirrors' },
  })
})

test('await_online_synchronized_mirror waits, but no longer than it is told', async () => {
  startMember(node, 'b')
  mirrorLate('q')
  const wait = async (timeout: number) =>
    (await run(node, 'await_online_synchronized_mirror', [], { options: { timeout } })).reply
  expect(await wait(0)).toEqual({
    kind: 'error',
    exitCode: 69,
    text: 'Error:\ntime is up, no synchronised mirror came online for at least some classic mirrored queues',
  })
  const waiting = wait(20)
  synchronise(node, 'q', 'b')
  expect(await waiting).toEqual({ kind: 'ok' })
})

test('a node is critical for a quorum queue that could confirm nothing without it', async () => {
  const check = async () => (await run(node, 'check_if_node_is_quorum_critical')).reply
  const wait = async () => (await run(node, 'await_online_quorum_plus_one', [], { options: { timeout: 0 } })).reply
  startMember(node, 'b')
  expect(await check()).toEqual({
    kind: 'ok',
    value: { message: 'Node rabbit@a reported no quorum queues with minimum quorum' },
  })
  expect(await wait()).toEqual({ kind: 'ok' })
  declareQueue(node, 'q', { type: 'quorum' })
  expect(await check()).toEqual({
    kind: 'error',
    exitCode: 69,
    text: "queue 'q' in vhost '/' would lose quorum if node rabbit@a is stopped",
  })
  expect(await wait()).toMatchObject({ exitCode: 69 })
})

test('check_if_node_is_quorum_critical names 10,000 queues, and counts the others', async () => {
  startMember(node, 'b')
  for (let i = 1; i <= 10_002; i += 1) declareQueue(node, `q${i}`, { type: 'quorum' })
  const { reply } = await run(node, 'check_if_node_is_quorum_critical')
  expect(reply.text.split('\n').slice(9_999)).toEqual([
    "queue 'q10000' in vhost '/' would lose quorum if node rabbit@a is stopped",
    '2 more queues are not listed',
  ])
})

test('await_online_quorum_plus_one does not wait on a single node', async () => {
  declareQueue(node, 'q', { type: 'quorum' })
  const { reply } = await run(node, 'await_online_quorum_plus_one', [], { options: { timeout: 0 } })
  expect(reply).toEqual({ kind: 'ok' })
})

test('await_online_quorum_plus_one waits while the metadata quorum depends on this node', async () => {
  const wait = async () => (await run(node, 'await_online_quorum_plus_one', [], { options: { timeout: 0 } })).reply
  startMember(node, 'b')
  node.running.do({ kind: 'addMember', id: IDS.c, name: NAMES.c, role: 'disc', host: 'c', clusterPort: 25672 })
  expect(await wait()).toMatchObject({ exitCode: 69, text: expect.stringContaining('would lose its metadata quorum') })
  const address = { host: 'c', clusterPort: 25672, amqpPort: 5672 }
  const facts = { version: '0.1.0', reachableNodes: [], featureFlags: FEATURE_FLAG_NAMES, incarnation: 1 }
  node.running.do({ kind: 'nodeUp', node: IDS.c, ...address, ...facts })
  expect(await wait()).toEqual({ kind: 'ok' })
})

test('await_online_synchronized_mirror does not wait on a single node', async () => {
  mirrorLate('q')
  const { reply } = await run(node, 'await_online_synchronized_mirror', [], { options: { timeout: 0 } })
  expect(reply).toEqual({ kind: 'ok' })
})

test('await_online_quorum_plus_one does not wait for the metadata quorum of two nodes', async () => {
  startMember(node, 'b')
  const { reply } = await run(node, 'await_online_quorum_plus_one', [], { options: { timeout: 0 } })
  expect(reply).toEqual({ kind: 'ok' })
})

describe.each(['await_online_quorum_plus_one', 'await_online_synchronized_mirror'])('%s --unless-all-stop', (name) => {
  const wait = async (timeout: number) =>
    (await run(node, name, [], { options: { timeout, 'unless-all-stop': true } })).reply
  beforeEach(() => {
    startMember(node, 'b')
    declareQueue(node, 'quorum', { type: 'quorum' })
    mirrorLate('mirrored')
  })

  test.each([
    ['stays', async () => false],
    ['does not respond', () => Promise.reject(new Error('timeout'))],
  ])('waits while another node %s', async (_, peer) => {
    node.running.peer = peer
    expect(await wait(0.01)).toMatchObject({ exitCode: 69 })
  })

  test('ends when the other node waits too, and reports its own wait only while it lasts', async () => {
    const commands = new ControlCommands({ node, log: SILENT_LOG })
    node.running.peer = (query) => commands.answerPeer(query)
    expect(await wait(20)).toEqual({ kind: 'ok' })
    expect(await commands.answerPeer({ kind: 'isWaitingToStop' })).toBe(false)
  })

  test('ends when the other node is in maintenance mode', async () => {
    node.running.do({ kind: 'setDraining', node: IDS.b, incarnation: 1, isDraining: true })
    expect(await wait(20)).toEqual({ kind: 'ok' })
  })

  test('ends when the other node is unreachable, but not without the option', async () => {
    node.running.view = () => ({ leader: null, reaches: [NAMES.a], partition: null, way_out: null })
    expect(await wait(20)).toEqual({ kind: 'ok' })
    expect((await run(node, name, [], { options: { timeout: 0.01 } })).reply).toMatchObject({ exitCode: 69 })
  })
})
