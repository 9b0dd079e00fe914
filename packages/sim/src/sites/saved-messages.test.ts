/** The messages that only a lost site or side had, as an operator lists, republishes and discards them on whole nodes. */
import { plainToTable } from '@warren/codec'
import { promoteSite } from '@warren/server/lifecycle'
import { expect, test } from 'vitest'
import { bodies, QUEUES, Scenario, TYPES, WAIT_MS } from '../../test-support/site-scenario.ts'
import { AUTOHEAL_SETTINGS } from '../cluster/sim-cluster.ts'

const ALL_KEPT = ['classic 5 kept', 'quorum 5 kept', 'stream 5 kept']

test('only the lost messages are kept, also across restarts, and are republished once (SALVAGE-5, DIVERGED-5)', async () => {
  const scenario = await Scenario.withSites()
  const { east, west, cluster } = scenario
  await scenario.loseEast()
  for (const queue of QUEUES) expect(await scenario.consume(west[0], queue), queue).toEqual(bodies('shared', 20))

  await scenario.bringBack(east)
  expect(await scenario.listed(west[0])).toEqual(ALL_KEPT)
  expect(scenario.savedCount(), 'the backlog is not copied').toBe(5 + 3 * 5 + 3 * 5)

  await scenario.command(east[1], 'republish', {}, { isDryRun: true })
  for (const node of east) node.crash()
  await scenario.bringBack(east)
  expect(await scenario.listed(east[2])).toEqual(ALL_KEPT)

  await scenario.republish(west[0])
  for (const queue of ['classic', 'quorum']) expect(await scenario.consume(west[0], queue)).toEqual(bodies('lost', 5))
  expect(await scenario.consume(west[0], 'stream')).toEqual([...bodies('shared', 20), ...bodies('lost', 5)])
  await cluster.poll("the mirrors' copies are deleted", WAIT_MS, () => scenario.savedCount() === 0)
})

test.each(['republish', 'discard'])(
  'without the former leader, a mirror stands in, and the decision to %s holds when the leader returns (SALVAGE-6, DECISION-3)',
  async (action) => {
    const scenario = await Scenario.withSites()
    const { east, west, cluster } = scenario
    const [leader, ...mirrors] = east
    await scenario.loseEast()
    await scenario.bringBack(mirrors)
    expect(await scenario.listed(west[0])).toEqual(['quorum 5 kept', 'stream 5 kept'])
    expect((await scenario.command(west[0], 'list')).unanswered).toEqual([leader.identity.name])

    await (action === 'discard' ? scenario.command(west[0], 'discard', {}) : scenario.republish(west[0]))
    await scenario.bringBack([leader])
    expect(await scenario.listed(west[0])).toEqual(['classic 5 kept'])
    await cluster.poll('the other copies are deleted', WAIT_MS, () => scenario.savedCount() === 5)

    const expected = [...bodies('shared', 20), ...bodies('lost', action === 'discard' ? 0 : 5)]
    for (const queue of ['quorum', 'stream']) expect(await scenario.consume(west[0], queue), queue).toEqual(expected)
  },
)

test('a deleted queue or stream is declared again only by name, and a decision survives a crash (DECISION-4)', async () => {
  const scenario = await Scenario.withSites(1, 3)
  const { east, west, cluster } = scenario
  await scenario.loseEast(async () => {
    for (const type of ['quorum', 'stream']) {
      await scenario.declare(east[0], `new ${type}`, TYPES[type])
      await scenario.publish(east[0], `new ${type}`, bodies('new', 3))
    }
  })
  await scenario.bringBack(east)
  const deleted = ['classic', 'new quorum', 'new stream'].filter((name) => west[0].metadata.queue('/', name))
  for (const name of deleted) await scenario.propose(west[0], { kind: 'deleteQueue', vhost: '/', name, force: true })
  await cluster.pass(1_000)

  const { skipped } = await scenario.command(west[0], 'republish', {})
  await cluster.pass(3_000)
  expect(skipped.map(({ queue }) => queue)).toEqual(deleted)
  expect(deleted.filter((name) => west[0].metadata.queue('/', name))).toEqual([])

  for (const queue of deleted) await scenario.command(west[0], 'republish', { vhost: '/', queue })
  east[0].crash()
  await scenario.bringBack(east)
  await cluster.poll('all messages are republished', WAIT_MS, () => scenario.savedCount() === 0)

  expect(west[0].metadata.queue('/', 'new quorum').settings.type).toBe('quorum')
  expect(new Set(await scenario.consume(west[0], 'classic'))).toEqual(new Set(bodies('lost', 5)))
  for (const queue of ['new quorum', 'new stream'])
    expect(new Set(await scenario.consume(west[0], queue)), queue).toEqual(new Set(bodies('new', 3)))
})

test('the messages of an uncovered vhost are all kept, also through a second promotion', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west, cluster } = scenario
  await scenario.await(
    new Promise((resolve) => east[0].service.propose({ kind: 'setStandbyVhosts', vhosts: [] }, resolve)),
  )
  await cluster.pass(15_000)
  await scenario.loseEast()
  await scenario.bringBack(east)
  west[0].crash()
  await scenario.promote(east)
  await cluster.pass(3_000)
  expect(await scenario.listed(east[0])).toEqual(['classic 25 kept', 'quorum 25 kept', 'stream 25 kept'])

  await scenario.republish(east[0])
  const expected = [...bodies('shared', 20), ...bodies('lost', 5)]
  for (const queue of QUEUES) expect(await scenario.consume(east[0], queue), queue).toEqual(expected)
})

test('the same commands serve the mode keep after a partition', async () => {
  const scenario = new Scenario({ ...AUTOHEAL_SETTINGS, salvage: 'keep' })
  const { cluster } = scenario
  await cluster.form({ onServing: () => {} }, 2)
  const [winner, loser] = cluster.nodes.values()
  winner.idleConnections = 10
  cluster.isolate([loser.id])
  await cluster.pass(10_000)
  for (const queue of ['one', 'two']) {
    await scenario.declare(loser, queue)
    await scenario.publish(loser, queue, bodies(queue, 3))
  }
  cluster.network.healAll()
  await cluster.settle('the sides have merged')
  await cluster.pass(3_000)
  expect(await scenario.listed(winner)).toEqual(['one 3 kept', 'two 3 kept'])

  await scenario.command(winner, 'discard', { vhost: '/', queue: 'one' })
  await scenario.republish(winner, { vhost: '/' })
  expect(await scenario.consume(winner, 'one')).toEqual([])
  expect(await scenario.consume(winner, 'two')).toEqual(bodies('two', 3))
  expect(scenario.savedCount()).toBe(0)
})

test('the messages that the old site confirms after the promotion are kept, also those of an internal queue', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west, cluster } = scenario
  const flags = { durable: true, autoDelete: false, internal: false }
  const table = plainToTable({ 'x-delayed-type': 'fanout' })
  const exchange = {
    kind: 'declareExchange',
    vhost: '/',
    name: 'later',
    type: 'x-delayed-message',
    ...flags,
    arguments: table,
  }
  await scenario.propose(east[0], exchange)
  await cluster.pass(2_000)
  cluster.cutSites()
  await scenario.promote(west)
  await scenario.publishToAll(east[0], bodies('lost', 5))
  await scenario.publish(east[0], '', bodies('delayed', 2), 'later', plainToTable({ 'x-delay': 3_600_000 }))
  await scenario.propose(west[0], { kind: 'deleteExchange', vhost: '/', name: 'later', ifUnused: false })

  cluster.network.healAll()
  await scenario.awaitReturn(east)
  expect(await scenario.listed(west[0])).toEqual(['amq.delayed.later 2 kept', ...ALL_KEPT])

  await scenario.republish(east[0], { vhost: '/', queue: 'amq.delayed.later' })
  const { uid } = west[0].metadata.queue('/', 'amq.delayed.later')
  expect(west[0].application.directory.localQueue(uid).storedRuns().total).toBe(2)
})

test('a standby node with a longer log than the promoted node republishes its surplus by itself, and only once', async () => {
  const scenario = await Scenario.withSites(1, 2)
  const { east, west, cluster } = scenario
  const longer = west.find(({ id }) => id === east[0].metadata.queue('/', 'classic').standby)
  const promoted = west.find((node) => node !== longer)
  cluster.isolate([promoted.id])
  east[0].crash()
  east[0].start()
  await cluster.until('the queue has a new epoch', WAIT_MS, () => east[0].isServing)
  await scenario.publish(east[0], 'classic', bodies('later', 5))
  await cluster.pass(3_000)
  for (const node of [east[0], longer]) node.crash()
  await scenario.promote([promoted])

  cluster.network.healAll()
  await scenario.bringBack([longer])
  await scenario.publish(longer, 'classic', bodies('new', 5))
  const expected = [...bodies('shared', 20), ...bodies('later', 5), ...bodies('new', 5)]
  expect(await scenario.consume(longer, 'classic')).toEqual(expected)

  await scenario.bringBack(east)
  expect(await scenario.listed(promoted)).toEqual([])
})

test('a republished retained message replaces only an older one (RETAINED-4)', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west } = scenario
  await scenario.publishMqtt(east[0], 'older', 'shared', true)
  await scenario.loseEast(async () => {
    for (const topic of ['older', 'newer', 'absent']) await scenario.publishMqtt(east[0], topic, 'lost', true)
  })
  await scenario.publishMqtt(west[0], 'newer', 'new', true)
  await scenario.bringBack(east)
  await scenario.republish(west[0])

  const retained = await scenario.subscribe(west[0], 'reader', '#')
  expect(retained.sort()).toEqual(['absent lost', 'newer new', 'older lost'])
})

test('an MQTT session gets its lost messages, also if only the old site had it', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west } = scenario
  await scenario.subscribe(east[0], 'known', 'news')
  await scenario.publishMqtt(east[0], 'news', 'shared')
  await scenario.loseEast(async () => {
    await scenario.subscribe(east[0], 'unknown', 'news')
    await scenario.publishMqtt(east[0], 'news', 'lost')
  })
  await scenario.bringBack(east)
  await scenario.republish(west[0])

  expect(await scenario.device(west[0], 'known')).toEqual(['news shared', 'news lost'])
  expect(await scenario.device(west[0], 'unknown')).toEqual(['news lost'])
})

test('the dropped messages that only the old site had return to the queue that stores them', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west, cluster } = scenario
  await scenario.declare(east[0], 'short', { 'x-max-length': 1, 'x-retain-dropped': 86_400_000 })
  await scenario.loseEast(async () => {
    await scenario.publish(east[0], 'short', bodies('lost', 3))
    await cluster.pass(2_000)
  })
  await scenario.bringBack(east)
  await scenario.republish(west[0])

  expect(await scenario.consume(west[0], 'short')).toEqual(['lost2'])
  expect(await scenario.consume(west[0], 'amq.dropped.short')).toEqual(['lost0', 'lost1'])
})

test('the transactions of an exchange keep their messages and decisions', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west, cluster } = scenario
  const flags = { vhost: '/', durable: true, autoDelete: false, internal: false }
  const table = plainToTable({ 'x-transactional-type': 'topic', 'x-check-queue': 'checks', 'x-check-after': 3_600_000 })
  await scenario.propose(east[0], {
    kind: 'declareExchange',
    name: 'tx',
    type: 'x-transactional',
    ...flags,
    arguments: table,
  })
  await scenario.declare(east[0], 'orders')
  const binding = { source: 'tx', destination: { kind: 'queue', name: 'orders' }, routingKey: '#', arguments: [] }
  await scenario.propose(east[0], { kind: 'bind', vhost: '/', ...binding })
  const stage = (node, id) => scenario.publish(node, 'key', [id], 'tx', plainToTable({ 'x-transaction-id': id }))
  const decide = (node, id, outcome) =>
    scenario.publish(
      node,
      'key',
      [''],
      'tx',
      plainToTable({ 'x-transaction-id': id, 'x-transaction-outcome': outcome }),
    )

  for (const id of ['committed', 'rolled back']) await stage(east[0], id)
  await cluster.pass(3_000)
  await scenario.loseEast(async () => {
    await decide(east[0], 'committed', 'commit')
    await decide(east[0], 'rolled back', 'rollback')
    await stage(east[0], 'pending')
  })
  await scenario.bringBack(east)
  await scenario.republish(west[0])
  expect(new Set(await scenario.consume(west[0], 'orders'))).toEqual(new Set(['committed']))

  await decide(west[0], 'pending', 'commit')
  expect(await scenario.consume(west[0], 'orders')).toEqual(['pending'])
})

test('a promotion reports the uncovered queues that a switchover had only begun to copy', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west, cluster } = scenario
  await scenario.propose(east[0], { kind: 'setStandbyVhosts', vhosts: [] })
  await cluster.pass(3_000)

  east[0].service.propose({ kind: 'beginSwitchover' }, () => {})
  await cluster.until('the switchover has begun', WAIT_MS, () => west[0].metadata.sites.switchover !== undefined)
  east[0].crash()

  const time = { clock: west[0].process, timers: west[0].process }
  const { value } = await scenario.await(promoteSite(west[0], { isForced: false, isDryRun: true }, time))
  await scenario.promote(west)
  expect(await scenario.consume(west[0], 'classic')).toEqual([])
  expect(value.report.emptyQueues).toContainEqual({ vhost: '/', name: 'classic' })

  await scenario.bringBack(east)
  expect(await scenario.listed(west[0])).toEqual(['classic 20 kept', 'quorum 20 kept', 'stream 20 kept'])
})

test('a second promotion before the new copy is complete repeats no kept message (SAVE-5)', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west, cluster } = scenario
  await scenario.loseEast()
  west[0].application.directory.standby.feeds.mark = () => {} // No round ends, so the old site applies no settlement.
  await scenario.bringBack(east)
  west[0].crash()
  await scenario.promote(east)
  await cluster.pass(3_000)

  await scenario.republish(east[0])

  const expected = [...bodies('shared', 20), ...bodies('lost', 5)]
  for (const queue of QUEUES) expect(await scenario.consume(east[0], queue), queue).toEqual(expected)
})

test.each(['before', 'after'])(
  'a ram node that restarts %s the disc node keeps the queues and streams that were declared after the fork',
  async (order) => {
    const scenario = await Scenario.withSites(1)
    const { east, west, cluster } = scenario
    const hooks = { ...scenario.mqtt.hooks, onRefused: () => {} }
    const ram = cluster.add('r', { hooks, role: 'ram', seed: () => east[0].peer, site: 'east' })
    ram.start()
    await cluster.settle('the ram node has joined')
    await cluster.pass(3_000)
    const tables = {
      'new classic': {},
      'new quorum': TYPES.quorum,
      'new replicated stream': TYPES.stream,
      'new stream': { ...TYPES.stream, 'x-initial-cluster-size': 1 },
    }
    await scenario.loseEast(async () => {
      for (const [queue, table] of Object.entries(tables)) {
        await scenario.declare(ram, queue, table)
        await scenario.publish(ram, queue, bodies('new', 3))
      }
      ram.crash()
    })

    for (const node of order === 'before' ? [ram, east[0]] : [east[0], ram]) await scenario.bringBack([node])
    if (order === 'after') {
      ram.crash() // The node must ask for the names again.
      await scenario.bringBack([ram])
    }
    const queues = Object.keys(tables)
    expect(await scenario.listed(west[0])).toEqual([...ALL_KEPT, ...queues.map((queue) => `${queue} 3 kept`)].sort())

    await scenario.republish(west[0])
    for (const queue of queues) expect(await scenario.consume(west[0], queue), queue).toEqual(bodies('new', 3))
    await cluster.poll('all copies are deleted', WAIT_MS, () => scenario.savedCount() === 0)
  },
)

test.each([0, 1])(
  'a standby site that was promoted twice keeps the messages of both sides when node %i wins (PROMOTE-6)',
  async (winner) => {
    const scenario = await Scenario.withSites(1, 2)
    const { east, west, cluster } = scenario
    east[0].crash()
    cluster.isolate([west[0].id])
    await cluster.pass(3_000)
    west[winner].idleConnections = 10
    for (const node of west) {
      await scenario.promote([node])
      for (const type of QUEUES) {
        await scenario.declare(node, `new ${type}`, TYPES[type])
        await scenario.publish(node, `new ${type}`, bodies(node.id, 3))
      }
    }
    // The older queues are down on the other side, which lacks their first standby replica.
    const holder = west.find(({ id, metadata }) => metadata.queue('/', 'classic').leader === id)
    await scenario.publishToAll(holder, bodies('later', 3))
    const { lineage } = west[winner].metadata

    cluster.network.healAll()
    await scenario.until('the sides have merged', () => west.every(({ metadata }) => metadata?.lineage === lineage))
    await scenario.awaitReturn(west)

    const consumeSorted = async (queue) => (await scenario.consume(west[0], queue)).sort()
    for (const type of QUEUES) {
      expect(await consumeSorted(type), type).toEqual([...bodies('later', 3), ...bodies('shared', 20)].sort())
      expect(await consumeSorted(`new ${type}`), `new ${type}`).toEqual(west.flatMap(({ id }) => bodies(id, 3)))
    }
  },
)
