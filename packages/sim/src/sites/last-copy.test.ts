/** Whole nodes that restore queues and streams from the other site's copy, and that keep their copies while they move. */

import { plainToTable } from '@warren/codec'
import { standbysOf } from '@warren/model'
import { expect, test } from 'vitest'
import { bind, toQueue } from '../../../model/src/metadata.arbitrary.ts'
import { setPolicy } from '../../../model/src/policies/policy.arbitrary.ts'
import { bodies, QUEUES, Scenario, TYPES, WAIT_MS } from '../../test-support/site-scenario.ts'
import { consumeMethod } from '../transactional/service-client.ts'

const SHARED = bodies('shared', 20)
const SINGLE_STREAM = { ...TYPES.stream, 'x-initial-cluster-size': 1 }

const nodeOf = ({ cluster }, id) => cluster.nodes.get(id)

function awaitQueues({ cluster }) {
  const areRunning = () => [...cluster.newestMetadata.queues()].every(({ state }) => state === 'running')
  return cluster.poll('the queues run', WAIT_MS, areRunning).then(() => cluster.pass(3_000))
}

async function expectInAll(scenario, node, texts, queues = QUEUES) {
  for (const queue of queues) expect(await scenario.consume(node, queue), queue).toEqual(texts)
}

/** `classic` and the stream `single` have their only primary replica on the first node. */
async function withSingleReplicas() {
  const scenario = await Scenario.withSites()
  await scenario.declare(scenario.east[0], 'single', SINGLE_STREAM)
  await scenario.publish(scenario.east[0], 'single', SHARED)
  await scenario.cluster.pass(3_000)
  expect(scenario.queue('single')).toMatchObject({ leader: scenario.east[0].id, mirrors: [] })
  return scenario
}

test('the queues of a forgotten node continue with the copies of the standby site (RESORT-3, RESORT-5)', async () => {
  const scenario = await withSingleReplicas()
  const { east, west } = scenario
  const large = bodies('x'.repeat(100_000), 25) // More than one answer.
  for (const text of large) for (const queue of ['classic', 'single']) await scenario.publish(east[0], queue, [text])
  await scenario.cluster.pass(3_000)
  await scenario.forget(east[0])
  await awaitQueues(scenario)
  for (const queue of ['classic', 'single']) await scenario.publish(east[1], queue, ['later'])

  const { uid, leader } = scenario.queue('single')
  const { log } = nodeOf(scenario, leader).application.directory.streams.leaderService(uid).leader
  expect(log.endOffset, 'OFFSETGAP-1').toBe(5 * 10 ** 11 + 1)

  // The standby site follows the restored queues.
  await scenario.cluster.pass(3_000)
  for (const node of east.slice(1)) node.crash()
  await scenario.promote(west)
  await expectInAll(scenario, west[0], [...SHARED, ...large, 'later'], ['classic', 'single'])
})

test('a restore waits for the standby node, and survives power losses of its own node (RESORT-2, RESORT-6)', async () => {
  const scenario = await withSingleReplicas()
  const { east, west, cluster } = scenario
  const restart = () => {
    for (const node of east.slice(1)) node.crash()
    for (const node of east.slice(1)) node.start()
  }
  west[0].crash()
  await scenario.forget(east[0])
  restart()
  await cluster.pass(15_000)
  expect(scenario.queue('classic').state).toBe('down')

  west[0].start()
  await cluster.until('the queue runs', WAIT_MS, () => scenario.queue('classic').state === 'running')
  restart()
  await cluster.settle('the nodes are back')
  await expectInAll(scenario, east[1], SHARED, ['classic', 'single'])
})

test('messages whose settlements were deferred push no other out of a restored queue (RECEIVED-3)', async () => {
  const scenario = await Scenario.withSites()
  const { east, cluster } = scenario
  await scenario.declare(east[0], 'limited', { 'x-max-length': 5 })
  const [absent] = await cluster.addStandby(1, 'west')
  absent.crash() // No round succeeds, so the standby replica applies no settlement.
  await scenario.publish(east[0], 'limited', SHARED)
  await scenario.forget(east[0])
  await awaitQueues(scenario)

  expect(await scenario.consume(east[1], 'limited')).toEqual(SHARED)
})

test('a restored queue remembers its deduplication ids (RESORT-3)', async () => {
  const scenario = await Scenario.withSites()
  const { east, cluster } = scenario
  await scenario.declare(east[0], 'unique', { 'x-message-deduplication': true, 'x-cache-ttl': 3_600_000 })
  await scenario.publish(east[0], 'unique', ['first'], '', plainToTable({ 'x-deduplication-header': 'id' }))
  await cluster.pass(3_000)
  await scenario.consume(east[0], 'unique')
  await cluster.pass(3_000)

  // The target of this rebalance gets no notes.
  await cluster.addStandby(1, 'west')
  east[0].break()
  await scenario.propose(east[1], { kind: 'rebalanceStandby' })
  expect(standbysOf(scenario.queue('unique'))).toHaveLength(2)
  await scenario.forget(east[0])
  await awaitQueues(scenario)
  for (const node of east.slice(1)) node.crash()
  for (const node of east.slice(1)) node.start()
  await cluster.settle('the nodes are back')

  await scenario.publish(east[1], 'unique', ['again'], '', plainToTable({ 'x-deduplication-header': 'id' }))
  expect(await scenario.consume(east[1], 'unique')).toEqual([])
})

test.each(['mirror', 'standby'])(
  'a queue gets all messages if its %s fell behind first, marked as redelivered (RESORT-3, RESORT-4)',
  async (first) => {
    const scenario = await Scenario.withSites(5)
    const { east, west, cluster } = scenario
    const definition = {
      'ha-mode': 'nodes',
      'ha-params': ['rabbit@a', 'rabbit@b'],
      'ha-sync-mode': 'automatic',
      'ha-promote-on-failure': 'when-synced',
    }
    await scenario.propose(east[0], setPolicy('ha', 'classic', definition))
    await cluster.settle('the mirror is in sync')

    const copies = first === 'mirror' ? [east[1], west[0]] : [west[0], east[1]]
    for (const [at, node] of copies.entries()) {
      node.crash()
      await scenario.publish(east[0], 'classic', [`after${at}`])
      await cluster.pass(3_000)
    }
    await scenario.forget(east[0])
    for (const node of copies) node.start()
    await awaitQueues(scenario)

    const isLast = ({ body }) => body === 'after0'
    const received = await scenario.session(
      east[2],
      (client) => client.send(1, consumeMethod('classic', {})),
      (all) => all.some(isLast),
    )
    expect(received.filter(({ redelivered }) => redelivered).map(({ body }) => body)).toEqual([...SHARED, 'after0'])
  },
)

test('a quorum queue and a stream survive the loss of their leaders in both sites during a switchover (SITE-7)', async () => {
  const scenario = await Scenario.withSites()
  const { east, west, cluster } = scenario
  const others = await cluster.addStandby(2, 'west')
  await scenario.propose(east[0], { kind: 'beginSwitchover' })
  await cluster.until('the roles have changed', WAIT_MS, () => cluster.newestMetadata.sites.primary === 'west')
  west[0].break()
  await cluster.poll('the new site serves', WAIT_MS, () => others.every(({ isServing }) => isServing))
  await cluster.pass(10_000)

  for (const node of [east[0], west[0]]) await scenario.forget(node)
  await awaitQueues(scenario)
  await expectInAll(scenario, others[0], SHARED, ['quorum', 'stream'])
})

test('after a switchover to one node, every former replica follows the queue (SITE-7)', async () => {
  const scenario = await Scenario.withSites()
  const { east, west, cluster } = scenario
  await scenario.propose(east[0], { kind: 'beginSwitchover' })
  await cluster.poll('the other site serves', WAIT_MS, () => west[0].isServing)
  await cluster.settle('all nodes run in their roles')
  await cluster.pass(3_000)
  await scenario.consume(west[0], 'quorum')
  await scenario.publishToAll(west[0], ['later'])
  await cluster.pass(3_000)

  await scenario.forget(east[0])
  await cluster.pass(200)
  west[0].crash()
  await scenario.promote(east.slice(1))
  await awaitQueues(scenario)
  expect(await scenario.consume(east[1], 'quorum')).toEqual(['later'])
  expect(await scenario.consume(east[1], 'stream')).toEqual([...SHARED, 'later'])
})

test.each(['before', 'after'])(
  'a standby node that never returns is forgotten %s the old site has returned',
  async (when) => {
    const scenario = await Scenario.withSites(1)
    const { east, cluster } = scenario
    const [lost] = scenario.west
    await scenario.propose(east[0], bind('amq.direct', toQueue('classic'), 'key'))
    scenario.west = await cluster.addStandby(1, 'west')
    const [survivor] = scenario.west
    await scenario.loseEast(async () => lost.break())

    if (when === 'after') await scenario.bringBack(east)
    expect(await scenario.await(new Promise((resolve) => survivor.service.forget(lost.id, resolve)))).toMatchObject({
      ok: true,
    })
    await cluster.pass(10_000)
    await scenario.publish(survivor, 'key', ['routed'], 'amq.direct')
    if (when === 'before') await scenario.bringBack(east)
    await scenario.republish(survivor)

    for (const queue of QUEUES) {
      const expected = [...SHARED, ...bodies('lost', 5), ...(queue === 'classic' ? ['routed'] : [])]
      expect((await scenario.consume(survivor, queue)).sort(), queue).toEqual(expected.sort())
    }
  },
)

test.each(['during', 'after'])('a promotion %s a rebalance loses nothing (SITE-9)', async (when) => {
  const scenario = await Scenario.withSites(1)
  const { east, west, cluster } = scenario
  const added = await cluster.addStandby(2, 'west')
  if (when === 'during') for (const node of added) node.crash()
  await scenario.propose(east[0], { kind: 'rebalanceStandby' })
  const moved = QUEUES.filter((queue) => standbysOf(scenario.queue(queue)).length === 2)
  expect(moved, 'a queue and a stream move').toEqual(
    expect.arrayContaining(['stream', expect.stringMatching(/classic|quorum/)]),
  )
  await cluster.pass(5_000)
  for (const queue of moved)
    expect(nodeOf(scenario, scenario.queue(queue).standby) === west[0], queue).toBe(when === 'during')

  east[0].crash()
  if (when === 'during') for (const node of added) node.start()
  await cluster.pass(5_000)
  await scenario.promote([...west, ...added])
  await cluster.pass(3_000)
  await expectInAll(scenario, west[0], SHARED)
})
