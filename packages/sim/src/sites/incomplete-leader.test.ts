/** Whole nodes whose queues get a leader that lacks messages which a standby replica has. */
import { standbysOf } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { bodies, QUEUES, Scenario, TYPES } from '../../test-support/site-scenario.ts'

const SHARED = bodies('shared', 20)
const NEWER = bodies('newer', 5)

describe('a node that has lost log files (RESORT-9)', () => {
  test('waits for the standby node, also after a restart, and gets its messages and notes back', async () => {
    const scenario = await Scenario.withSites(1)
    const { cluster, east, west } = scenario
    await scenario.publishMqtt(east[0], 'topic', 'retained', true)
    await cluster.pass(3_000)
    for (const node of [...east, ...west]) node.crash()
    east[0].disk.lose('messages')
    await scenario.start(east)
    east[0].crash()
    await scenario.start(east)
    expect(scenario.queue('classic').state).toBe('down')

    await scenario.start(west)
    for (const queue of QUEUES) expect(await scenario.consume(east[0], queue), queue).toEqual(SHARED)
    expect(await scenario.subscribe(east[0], 'reader', '#')).toEqual(['topic retained'])
  })

  test('keeps the newer messages and notes of its remaining files', async () => {
    const scenario = await Scenario.withSites(1)
    const { cluster, east, west } = scenario
    const large = bodies('x'.repeat(20_000), 3) // Each begins a segment.
    for (const topic of ['changed', 'same']) await scenario.publishMqtt(east[0], topic, 'old', true)
    for (const text of large) await scenario.publish(east[0], 'classic', [text])
    await cluster.pass(3_000)
    west[0].crash()
    await scenario.publish(east[0], 'classic', NEWER)
    await scenario.publishMqtt(east[0], 'changed', 'new', true)
    await scenario.await(
      east[0].messageDisk.remove('messages-000001.segment').then(() => east[0].messageDisk.syncDirectory()),
    )
    east[0].crash()
    await scenario.start([...east, ...west])

    expect(await scenario.consume(east[0], 'classic')).toEqual([...SHARED, ...large, ...NEWER])
    expect((await scenario.subscribe(east[0], 'reader', '#')).sort()).toEqual(['changed new', 'same old'])
  })

  test.each([1, 3])('gets its stream back, and uses no offset again, in a site of %i (RESORT-11)', async (size) => {
    const scenario = await Scenario.withSites(size)
    const { cluster, east, west } = scenario
    for (const { id } of east) cluster.streams.damaged.add(id)
    await scenario.declare(east[0], 'second', TYPES.stream)
    async function endOf(name) {
      const stream = east[0].application.directory.get(scenario.queue(name))
      return (await scenario.await(new Promise((resolve) => stream.resolve({ kind: 'next' }, resolve)))).value
    }

    for (const floor of [5e11, 10e11]) {
      for (const node of [...east, ...west]) node.crash()
      for (const node of east) node.disk.lose('streams')
      await scenario.start([...east, ...west])
      west[0].crash()
      await scenario.publish(east[0], 'stream', ['new'])

      expect(await scenario.consume(east[0], 'stream')).toEqual([...SHARED, 'new'])
      expect(await endOf('stream')).toBe(floor + 1)
    }
    await scenario.publish(east[0], 'second', ['first'])
    expect(await endOf('second'), 'an unused stream').toBe(1)
  })
})

test.each(['knows', 'does not know'])(
  'force_boot of a node that %s that it is out of sync loses no message of the standby (RESORT-8)',
  async (knowledge) => {
    const scenario = await Scenario.withSites()
    const { cluster, east, west } = scenario
    const [leader, , forced] = east
    forced.crash()
    await scenario.publishToAll(leader, NEWER)
    await cluster.pass(3_000)
    if (knowledge === 'knows') {
      forced.disk.subdirectory = withoutStreams(forced.disk) // The start stalls once the node has the metadata.
      forced.start()
      await cluster.pass(3_000)
    }
    for (const node of [...east, ...west]) node.crash()
    scenario.forcedStarts.push({ forget: [] })
    await scenario.start([forced])
    if (knowledge === 'knows') expect(forced.metadata.queue('/', 'quorum').isRestoring, 'waits').toBe(true)
    await scenario.start(west)

    // The queues need a majority of their replicas.
    for (const { id } of east.slice(0, 2))
      await scenario.await(new Promise((resolve) => forced.service.forget(id, resolve)))
    await cluster.pass(3_000)
    await scenario.republish(forced)

    for (const queue of ['quorum', 'stream'])
      expect(await scenario.consume(forced, queue), queue).toEqual([...SHARED, ...NEWER])
  },
)

function withoutStreams(disk) {
  const subdirectory = disk.subdirectory.bind(disk)
  let opened = 0 // The first time is before Raft starts (MARKER-2).
  return (name) => (name === 'streams' && ++opened > 1 ? new Promise(() => {}) : subdirectory(name))
}

describe('a promotion with several standby replicas (RESORT-10)', () => {
  /** After a switchover to one node, the first of the three standby replicas misses the messages `NEWER`. */
  async function withFirstBehind() {
    const scenario = await Scenario.withSites()
    const { east, west, cluster } = scenario
    await scenario.switchOver()
    await cluster.pass(3_000)
    for (const queue of QUEUES) expect(scenario.queue(queue).standby).toBe(east[0].id)

    east[0].crash()
    await scenario.publishToAll(west[0], NEWER)
    await cluster.pass(3_000)
    west[0].crash()
    return scenario
  }

  test.each([3, 2])(
    'has the messages of all %i running nodes, which the old site then does not keep',
    async (count) => {
      const scenario = await withFirstBehind()
      const { east, west } = scenario
      east[count]?.crash()
      await scenario.start([east[0]])
      await scenario.promote(east.slice(0, count))

      for (const queue of ['quorum', 'stream'])
        expect(await scenario.consume(east[0], queue), queue).toEqual([...SHARED, ...NEWER])
      await scenario.bringBack(west)
      expect(await scenario.listed(east[0])).toEqual(['classic 5 kept'])
    },
  )

  test('continues with the other replicas when the first one is removed', async () => {
    const scenario = await withFirstBehind()
    const { east, cluster } = scenario
    await scenario.promote(east.slice(1))
    await scenario.await(new Promise((resolve) => east[1].service.forget(east[0].id, resolve)))
    await cluster.pass(5_000)

    for (const queue of ['quorum', 'stream'])
      expect(await scenario.consume(east[1], queue), queue).toEqual([...SHARED, ...NEWER])
  })

  test('has the messages that only the target of a rebalance has received', async () => {
    const scenario = await Scenario.withSites(1)
    const { east, west, cluster } = scenario
    const added = await cluster.addStandby(2, 'west')
    west[0].crash()
    await scenario.propose(east[0], { kind: 'rebalanceStandby' })
    const moved = QUEUES.filter((queue) => standbysOf(scenario.queue(queue)).length === 2)
    expect(moved.length).toBeGreaterThan(1)
    await scenario.publishToAll(east[0], NEWER)
    await cluster.pass(3_000)
    east[0].crash()
    await scenario.start(west)
    await scenario.promote([...west, ...added])

    for (const queue of moved) expect(await scenario.consume(west[0], queue), queue).toEqual([...SHARED, ...NEWER])
  })
})
