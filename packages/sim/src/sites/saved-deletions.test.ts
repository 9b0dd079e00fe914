/** Saved messages whose compaction key or retained topic the surviving side has deleted, on whole nodes. */
import { ClearedTopics } from '@warren/broker'
import { plainToTable } from '@warren/codec'
import { MAY_UNDO_DELETION, NO_EFFECTS } from '@warren/salvage'
import { describe, expect, test } from 'vitest'
import { Scenario, TYPES, WAIT_MS } from '../../test-support/site-scenario.ts'
import { AUTOHEAL_SETTINGS } from '../cluster/sim-cluster.ts'

const HOUR_MS = 3_600_000
const FORCED = { isForced: true }

async function previewOf(scenario, node, queue, options = {}) {
  return (await scenario.command(node, 'republish', { queue }, { isDryRun: true, ...options })).entries[0].preview
}

async function restart({ cluster }, node) {
  node.crash()
  node.start()
  await cluster.until('the node serves', WAIT_MS, () => node.isServing)
}

describe('a compacted stream', () => {
  /** The old site has values of `a`, `b` and `c`. The promoted site writes `newer`, and compacts `hours` later. */
  async function returned(newer, hours, limits = {}) {
    const scenario = await Scenario.withSites(1)
    const [[east], [west]] = [scenario.east, scenario.west]
    const put = (node, key, value) => scenario.publish(node, 'q', [value], '', plainToTable({ key }))
    await scenario.declare(east, 'q', { ...TYPES.stream, 'x-stream-compaction-key': 'key', ...limits })
    await put(east, 'a', 'a shared')
    await scenario.cluster.pass(2_000)
    await scenario.loseEast(async () => {
      for (const key of 'abc') await put(east, key, `${key} old`)
    })
    for (const [key, value] of newer) await put(west, key, value)

    scenario.world.skip(hours * HOUR_MS)
    await scenario.cluster.pass(3_000)
    const stream = west.application.directory.get(west.metadata.queue('/', 'q'))
    await scenario.await(new Promise((resolve) => stream.compact(resolve)))
    await restart(scenario, west) // Its cache has the chunks as they were before the compaction.
    await scenario.bringBack([east])
    return { scenario, west }
  }

  test('keeps the saved values for the operator once it has removed a deletion (NEWER-3, DECISION-5)', async () => {
    const { scenario, west } = await returned(Object.entries({ b: 'b new', a: '' }), 25)
    expect(await previewOf(scenario, west, 'q')).toEqual({ ...NO_EFFECTS, waiting: 3, reason: MAY_UNDO_DELETION })

    await scenario.republish(west)
    expect(await scenario.consume(west, 'q')).toEqual(['b new'])
    expect(await scenario.listed(west)).toEqual(['q 3 kept'])

    expect(await previewOf(scenario, west, 'q', FORCED)).toEqual({ ...NO_EFFECTS, superseded: 1, mayRestoreKeys: true })
    await scenario.republish(west, {}, FORCED)
    expect(await scenario.consume(west, 'q')).toEqual(['b new', 'a old', 'c old'])
  })

  test('keeps them once retention has removed a newer value (NEWER-3)', async () => {
    const newer = [...'axyzuvw'].map((key) => [key, key.padEnd(1_500)])
    const limits = { 'x-max-length-bytes': 6_000, 'x-stream-max-segment-size-bytes': 1_000 }
    const { scenario, west } = await returned(newer, 0, limits)

    expect((await previewOf(scenario, west, 'q')).reason).toBe(MAY_UNDO_DELETION)
  })

  test.each([
    ['has removed no newer message', ['a new'], 25],
    ['still has its deletions', ['a new', ''], 2],
  ])('needs no forced decision if it %s', async (_, values, hours) => {
    const { scenario, west } = await returned(
      values.map((value) => ['a', value]),
      hours,
    )

    await scenario.republish(west)

    expect(await scenario.consume(west, 'q')).toEqual([values.at(-1), 'b old', 'c old'])
  })
})

describe('a retained topic', () => {
  async function returned(clear) {
    const scenario = await Scenario.withSites(1)
    const [[east], [west]] = [scenario.east, scenario.west]
    await scenario.publishMqtt(east, 'cleared', 'shared', true)
    await scenario.loseEast(async () => {
      for (const each of ['cleared', 'other']) await scenario.publishMqtt(east, each, 'old', true)
    })
    await clear(scenario, west)
    await restart(scenario, west)
    await scenario.bringBack([east])
    await scenario.republish(west)
    return { scenario, west }
  }

  test('stays cleared, also after a restart of its leader (RETAINED-4)', async () => {
    const { scenario, west } = await returned((sites, node) => sites.publishMqtt(node, 'cleared', '', true))

    expect(await scenario.subscribe(west, 'reader', '#')).toEqual(['other old'])
    expect(await scenario.listed(west)).toEqual([])
  })

  test('whose note has been replaced returns only by force (RETAINED-5, DECISION-5)', async () => {
    const { scenario, west } = await returned(async (sites, node) => {
      await sites.publishMqtt(node, 'cleared', '', true)
      const queue = node.application.directory.localQueue(node.metadata.queue('/', 'amq.mqtt.retained').uid)
      const topics = new ClearedTopics(queue, { wallMs: () => Number.POSITIVE_INFINITY })
      for (let at = 0; at < 2_000; at += 1) topics.add(`later ${at}`, node.process.wallMs())
      await sites.cluster.pass(2_000)
    })
    expect(await scenario.subscribe(west, 'reader', '#')).toEqual([])
    expect(await scenario.listed(west)).toEqual(['amq.mqtt.retained 2 kept'])
    expect(await previewOf(scenario, west)).toEqual({ ...NO_EFFECTS, waiting: 2, reason: MAY_UNDO_DELETION })
    expect(await previewOf(scenario, west, undefined, FORCED)).toEqual({ ...NO_EFFECTS, mayRestoreKeys: true })

    await scenario.republish(west, {}, FORCED)

    expect(await scenario.subscribe(west, 'second reader', '#')).toEqual(['cleared old', 'other old'])
  })

  test('keeps a change that precedes the republishing after a partition (RETAINED-4)', async () => {
    const scenario = new Scenario({ ...AUTOHEAL_SETTINGS, salvage: 'keep' })
    const { cluster } = scenario
    await cluster.form(scenario.mqtt.hooks, 3)
    const [winner, loser] = cluster.nodes.values()
    winner.idleConnections = 10
    cluster.isolate([winner.id])
    await cluster.pass(6_000)
    for (const topic of ['cleared', 'replaced', 'other']) await scenario.publishMqtt(loser, topic, 'old', true)
    cluster.network.healAll()
    await cluster.settle('the sides have merged')
    await scenario.publishMqtt(winner, 'cleared', '', true)
    await scenario.publishMqtt(winner, 'replaced', 'new', true)
    expect(await scenario.listed(winner)).toEqual(['amq.mqtt.retained 3 kept'])

    await scenario.republish(winner)

    expect(await scenario.subscribe(winner, 'reader', '#')).toEqual(['replaced new', 'other old'])
  })
})
