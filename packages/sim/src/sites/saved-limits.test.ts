/** A promotion or a partition on whole nodes, for queues with length limits and streams with retention or compaction. */
import { plainToTable } from '@warren/codec'
import { NO_EFFECTS } from '@warren/salvage'
import { describe, expect, test } from 'vitest'
import { bodies, Scenario, TYPES, WAIT_MS } from '../../test-support/site-scenario.ts'
import { AmqpClient } from '../clients/amqp-client.ts'
import { AUTOHEAL_SETTINGS } from '../cluster/sim-cluster.ts'
import { consumeMethod } from '../transactional/service-client.ts'

const COMPACTED = { ...TYPES.stream, 'x-stream-compaction-key': 'key' }
const SEGMENTED = { ...TYPES.stream, 'x-stream-max-segment-size-bytes': 1_000 }
const Q = { vhost: '/', queue: 'q' }

/** Each site has one node, and the queue `q`. */
async function withQueue(table) {
  const scenario = await Scenario.withSites(1)
  await scenario.declare(scenario.east[0], 'q', table)
  await scenario.cluster.pass(2_000)
  return { scenario, cluster: scenario.cluster, east: scenario.east[0], west: scenario.west[0] }
}

/** One chunk for each message. The first letter of a body is its key. */
async function publishEach(scenario, node, texts) {
  for (const text of texts) await scenario.publish(node, 'q', [text], '', plainToTable({ key: text[0] }))
}

async function previewOf(scenario, node) {
  return (await scenario.command(node, 'republish', Q, { isDryRun: true })).entries[0].preview
}

function limitBytes(scenario, node, bytes) {
  const policy = { vhost: '/', name: 'size', pattern: '^q$', applyTo: 'all', priority: 0 }
  return scenario.propose(node, {
    kind: 'setPolicy',
    ...policy,
    definition: JSON.stringify({ 'max-length-bytes': bytes }),
  })
}

describe('a promoted queue whose replica has more messages than its limit (RECEIVED-3, QUEUE-14)', () => {
  async function promoted(limit) {
    const { scenario, cluster, east, west } = await withQueue(limit)
    await scenario.publish(east, 'q', ['job'])
    const consumer = new AmqpClient(east.application, {
      opened: () => {
        consumer.send(1, { kind: 'channel.open' })
        consumer.send(1, { ...consumeMethod('q', {}), noAck: false })
      },
      received: () => {},
      closed: () => {},
    })
    await cluster.pass(500)
    await scenario.publish(east, 'q', bodies('ok', 6))
    await cluster.pass(500)
    east.crash()
    await scenario.promote([west])
    return { scenario, cluster, west }
  }

  test.each([{ 'x-max-length': 3 }, { 'x-max-length-bytes': 12 }])(
    'drops nothing with %j, also after a restart',
    async (limit) => {
      const { scenario, cluster, west } = await promoted(limit)
      await scenario.publish(west, 'q', bodies('new', 3))
      west.crash()
      west.start()
      await cluster.until('the node serves', WAIT_MS, () => west.isServing)

      expect(await scenario.consume(west, 'q')).toEqual(['job', ...bodies('ok', 6), ...bodies('new', 3)])
    },
  )

  test('returns to its limit when the newer messages exceed it', async () => {
    const { scenario, west } = await promoted({ 'x-max-length': 3 })

    await scenario.publish(west, 'q', bodies('new', 4))

    expect(await scenario.consume(west, 'q')).toEqual(['new1', 'new2', 'new3'])
  })
})

describe('a queue with a length limit (BACKFILL-1)', () => {
  async function fullQueue(table) {
    const parts = await withQueue(table)
    const { scenario, east, west } = parts
    await scenario.loseEast(() => scenario.publish(east, 'q', bodies('old', 4)))
    await scenario.publish(west, 'q', bodies('new', 3))
    await scenario.bringBack([east])
    return parts
  }

  test.each([{ 'x-max-length': 4 }, { 'x-max-length-bytes': 16 }])(
    'gets only what fits %j, as the dry run says',
    async (limit) => {
      const { scenario, cluster, west } = await fullQueue(limit)
      expect(await previewOf(scenario, west)).toEqual({
        ...NO_EFFECTS,
        waiting: 3,
        reason: expect.stringContaining('full'),
      })

      await scenario.command(west, 'republish', Q)
      await cluster.pass(9_000)
      expect(await scenario.listed(west)).toContain('q 3 waiting')

      const first = await scenario.consume(west, 'q')
      await scenario.republish(west, Q)
      expect([...first, ...(await scenario.consume(west, 'q'))]).toEqual([...bodies('new', 3), ...bodies('old', 4)])
    },
  )

  test('stays deleted if it is deleted while messages wait for it (DECISION-4)', async () => {
    const { scenario, cluster, west } = await fullQueue({ 'x-max-length': 4 })
    await scenario.command(west, 'republish', Q)
    await cluster.pass(500)

    await scenario.propose(west, { kind: 'deleteQueue', vhost: '/', name: 'q', force: true })
    await cluster.pass(5_000)
    expect(west.metadata.queue('/', 'q')).toBeUndefined()
    expect(await scenario.listed(west)).toContain('q 3 kept')

    await scenario.republish(west, Q)
    expect(await scenario.consume(west, 'q')).toEqual(['old1', 'old2', 'old3'])
  })
})

test('the dry run counts the messages whose TTL has passed', async () => {
  const { scenario, east, west } = await withQueue({ 'x-message-ttl': 8_000 })
  await scenario.loseEast(() => scenario.publish(east, 'q', bodies('old', 2)))
  await scenario.bringBack([east])

  expect(await previewOf(scenario, west)).toEqual({ ...NO_EFFECTS, expired: 2 })
})

describe('a stream whose retention has passed the fork', () => {
  async function lostStream(newer) {
    const { scenario, cluster, east, west } = await withQueue(SEGMENTED)
    await limitBytes(scenario, east, 3_000)
    await publishEach(scenario, east, bodies('shared', 8))
    await cluster.pass(2_000)
    let retained = []
    await scenario.loseEast(async () => {
      await publishEach(scenario, east, bodies('old'.padEnd(100), 20))
      await cluster.pass(2_000)
      retained = await scenario.consume(east, 'q')
    })
    await publishEach(scenario, west, newer)
    await scenario.bringBack([east])
    expect(retained.length).toBeLessThan(18)
    expect(await scenario.listed(west)).toContain(`q ${retained.length} kept`)
    return { scenario, cluster, west, retained }
  }

  test('gets its remaining messages back, in place of older ones', async () => {
    const { scenario, west, retained } = await lostStream([])
    expect(await previewOf(scenario, west)).toEqual({ ...NO_EFFECTS, removesOlder: true })

    await scenario.republish(west, Q)

    expect((await scenario.consume(west, 'q')).slice(-3)).toEqual(retained.slice(-3))
  })

  test('keeps its newer messages, and gets the others once its limit is raised (NEWER-1)', async () => {
    const { scenario, cluster, west, retained } = await lostStream(bodies('new', 4))
    expect((await previewOf(scenario, west)).reason).toContain('max-length-bytes')
    await scenario.command(west, 'republish', Q)
    await cluster.pass(4_000)

    await limitBytes(scenario, west, 100_000)
    await scenario.republish(west, Q)

    expect(await scenario.consume(west, 'q')).toEqual([...bodies('shared', 8), ...bodies('new', 4), ...retained])
  })
})

test('a stream at its size limit gets saved messages in place of older ones, and keeps the newer ones (NEWER-1)', async () => {
  const { scenario, cluster, east, west } = await withQueue(SEGMENTED)
  const lost = bodies('old'.padEnd(800), 3)
  await limitBytes(scenario, east, 12_000)
  await publishEach(scenario, east, bodies('shared'.padEnd(800), 14))
  await cluster.pass(2_000)
  await scenario.loseEast(() => publishEach(scenario, east, lost))
  await publishEach(scenario, west, ['new'])
  await scenario.bringBack([east])
  expect(await previewOf(scenario, west)).toEqual({ ...NO_EFFECTS, removesOlder: true })

  await scenario.republish(west, Q)

  expect((await scenario.consume(west, 'q')).slice(-4)).toEqual(['new', ...lost])
})

test('a stream that is full of newer messages gets the saved ones that remove no segment (NEWER-1)', async () => {
  const { scenario, cluster, east, west } = await withQueue(SEGMENTED)
  await limitBytes(scenario, east, 6_000)
  await cluster.pass(2_000)
  await scenario.loseEast(() => publishEach(scenario, east, ['old']))
  await publishEach(scenario, west, bodies('new'.padEnd(1_500), 7))
  await scenario.bringBack([east])
  const retained = await scenario.consume(west, 'q')
  expect(retained).toHaveLength(4)

  await scenario.republish(west, Q)

  expect(await scenario.consume(west, 'q')).toEqual([...retained, 'old'])
})

describe('a compacted stream', () => {
  async function lostValues() {
    const parts = await withQueue(COMPACTED)
    const { scenario, cluster, east, west } = parts
    await publishEach(scenario, east, ['a shared'])
    await cluster.pass(2_000)
    await scenario.loseEast(() => publishEach(scenario, east, ['a first', 'b old', 'c old', 'a last']))
    await publishEach(scenario, west, ['b new'])
    await scenario.bringBack([east])
    return parts
  }
  const valuesIn = async (scenario, node) =>
    Object.fromEntries((await scenario.consume(node, 'q')).map((text) => text.split(' ')))

  test('gets the last saved value of each key that has no newer one (NEWER-2)', async () => {
    const { scenario, west } = await lostValues()
    expect(await previewOf(scenario, west)).toEqual({ ...NO_EFFECTS, superseded: 2 })

    await scenario.republish(west, Q)

    expect(await valuesIn(scenario, west)).toEqual({ a: 'last', b: 'new', c: 'old' })
  })

  test('gets a later saved value after a shorter copy has been republished and compacted (NEWER-2)', async () => {
    const scenario = await Scenario.withSites()
    const { cluster, east } = scenario
    const [west] = scenario.west
    await scenario.declare(east[0], 'q', COMPACTED)
    await cluster.pass(3_000)
    await scenario.loseEast(async () => {
      await publishEach(scenario, east[0], ['a first', 'b old'])
      east[2].crash()
      await publishEach(scenario, east[0], ['a last'])
    })
    await scenario.bringBack([east[2]])
    await scenario.republish(west, Q)
    await publishEach(scenario, west, ['b new'])
    await scenario.await(
      new Promise((resolve) => west.application.directory.get(west.metadata.queue('/', 'q')).compact(resolve)),
    )
    west.crash() // Its cache has the chunks as they were before the compaction.
    await scenario.bringBack([west, east[0]])

    await scenario.republish(west, Q)

    expect(await valuesIn(scenario, west)).toEqual({ a: 'last', b: 'new' })
  })

  test.each(['lasts', 'is lost'])(
    'keeps a value that overtakes the saved one, if the watch %s (WATCH-1)',
    async (watch) => {
      const { scenario, cluster, east, west } = await lostValues()
      const { intake } = west.application.directory.streams.leaderService(west.metadata.queue('/', 'q').uid)
      const take = intake.take.bind(intake)
      const delayed = []
      intake.take = (...batch) => (batch[0] === east.id ? delayed.push(batch) : take(...batch))
      await scenario.command(west, 'republish', Q)
      await cluster.poll('the saved values are sent', WAIT_MS, () => delayed.length > 0)

      if (watch === 'is lost') intake.keyWatches.end(east.id)
      await publishEach(scenario, west, ['c new'])
      intake.take = take
      for (const batch of delayed) take(...batch)
      await scenario.republish(west, Q)

      expect(await valuesIn(scenario, west)).toEqual({ a: 'last', b: 'new', c: 'new' })
    },
  )
})

describe('after a partition', () => {
  async function merged(table, ofLoser, ofWinner) {
    const scenario = new Scenario(AUTOHEAL_SETTINGS)
    const { cluster } = scenario
    await cluster.form({ onServing: () => {} }, 2)
    const [winner, loser] = cluster.nodes.values()
    winner.idleConnections = 10
    cluster.isolate([loser.id])
    await cluster.pass(10_000)
    for (const node of [loser, winner]) {
      await scenario.declare(node, 'q', table)
      await publishEach(scenario, node, node === loser ? ofLoser : ofWinner)
    }
    cluster.network.healAll()
    await cluster.settle('the sides have merged')
    await cluster.pass(3_000)
    return { scenario, cluster, winner }
  }

  test('a full queue loses no message of either side (BACKFILL-1)', async () => {
    const { scenario, cluster, winner } = await merged({ 'x-max-length': 3 }, bodies('old', 3), bodies('new', 3))

    const first = await scenario.consume(winner, 'q')
    await cluster.poll('the rest is republished', WAIT_MS, () => scenario.savedCount() === 0)

    expect([...first, ...(await scenario.consume(winner, 'q'))]).toEqual([...bodies('new', 3), ...bodies('old', 3)])
  })

  test("a compacted stream keeps the winning side's values (NEWER-2)", async () => {
    const { scenario, winner } = await merged(
      { ...COMPACTED, 'x-initial-cluster-size': 1 },
      ['a old', 'b old'],
      ['a new'],
    )

    expect(await scenario.consume(winner, 'q')).toEqual(['a new', 'b old'])
  })
})
