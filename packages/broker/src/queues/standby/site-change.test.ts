/** Changes of the primary site, and the speed of a copy, on whole nodes with 80 ms of round trip. */
import { plainToTable } from '@warren/codec'
import { DEFAULT_BROKER_CONFIG } from '@warren/session'
import { describe, expect, test } from 'vitest'
import { Scenario } from '../../../../sim/test-support/site-scenario.ts'
import { get, QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'

const WAIT_MS = 60_000
const MANUAL = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'manual' })

/** The directory of the queue's leader, which `node` knows. */
function leaderOf(sites, uid, node) {
  return sites.cluster.nodes.get(node.metadata.queueByUid(uid).leader).application.directory
}

function publish(sites, uid, text, options, node = sites.east[0]) {
  const directory = leaderOf(sites, uid, node)
  QueueCluster.prototype.publish.call({ node: () => ({ directory }) }, '', [directory.localHandle(uid)], text, options)
}

async function take(sites, uid, node, noAck) {
  const got = get(leaderOf(sites, uid, node).localHandle(uid), noAck)
  await sites.cluster.until('the get is answered', WAIT_MS, () => got.text !== undefined)
  return got
}

async function drain(sites, uid, node) {
  const texts = []
  while (texts.at(-1) !== '') texts.push((await take(sites, uid, node, true)).text)
  return texts.slice(0, -1)
}

/** Long enough for the rounds to release everything. */
function release(sites) {
  return sites.cluster.pass(5_000)
}

const DEDUPLICATING = { 'x-message-deduplication': true, 'x-cache-ttl': 600_000 }
const WITH_ID = { properties: { headers: plainToTable({ 'x-deduplication-header': 'id' }) } }

test('missing messages are copied at 20 MB/s or more, in virtual time (QUEUEFEED-4)', async () => {
  const messageLog = { segmentBytes: 16_777_216, pageBytes: 1_048_576 }
  const brokerOptions = () => ({ extensions: [], config: DEFAULT_BROKER_CONFIG })
  const sites = await Scenario.form(1, 0, { hooks: { brokerOptions, configure: (core) => ({ ...core, messageLog }) } })
  sites.cluster.fabric.lanes.windowBytes = 8_388_608
  await sites.addStandby(1)
  const uid = await sites.addQueue(sites.east[0], 'q')
  const [east, west] = [sites.east[0], sites.west[0]].map(({ application }) => application.directory)
  await release(sites)

  east.standby.feeds.feedOf(sites.west[0].id).fallBehind(uid)
  for (let i = 0; i < 400; i += 1) publish(sites, uid, 'm', { bytes: 50_000 })
  const startMs = sites.world.nowMs
  await sites.cluster.until('the standby has the messages', WAIT_MS, () => west.replicaSize(uid) === 400)
  expect(sites.world.nowMs - startMs).toBeLessThan(1_000)
})

describe('a forced promotion', () => {
  test('marks every message, and keeps delivery counts and deduplication ids (STANDBYCOPY-3)', async () => {
    const sites = await Scenario.form(1, 1)
    const [[east], [west]] = [sites.east, sites.west]
    const limited = await sites.addQueue(sites.east[0], 'limited', { 'x-queue-type': 'quorum', 'x-delivery-limit': 1 })
    const unique = await sites.addQueue(sites.east[0], 'unique', DEDUPLICATING)
    const requeueFirst = async (node) => {
      const { index, text } = await take(sites, limited, node, false)
      leaderOf(sites, limited, node).localHandle(limited).settle(index, 'requeue')
      return text
    }

    for (const text of ['failed once', 'fresh']) publish(sites, limited, text)
    await requeueFirst(east)
    publish(sites, unique, 'first', WITH_ID)
    await take(sites, unique, east, true)
    await release(sites)
    east.crash()
    await sites.cluster.pass(10_000)
    await sites.promote([west])

    expect([await requeueFirst(west), await requeueFirst(west)]).toEqual(['failed once*', 'fresh*'])
    expect(await drain(sites, limited, west), 'only one message has reached the limit').toEqual(['fresh*'])
    publish(sites, unique, 'again', WITH_ID, west)
    expect(await drain(sites, unique, west)).toEqual([])
  })
})

describe('a planned switchover', () => {
  test('keeps the deduplication id of a transient message', async () => {
    const sites = await Scenario.form(1, 1)
    const uid = await sites.addQueue(sites.east[0], 'unique', DEDUPLICATING)
    publish(sites, uid, 'first', { ...WITH_ID, persistent: false })

    await sites.switchOver()
    publish(sites, uid, 'again', WITH_ID, sites.west[0])
    expect(await drain(sites, uid, sites.west[0])).toEqual(['first'])
  })

  test('marks only delivered messages, also transient ones (STANDBYCOPY-3, QUEUEFEED-6)', async () => {
    const config = { ...DEFAULT_BROKER_CONFIG }
    const sites = await Scenario.form(1, 0, { hooks: { brokerOptions: () => ({ extensions: [], config }) } })
    await sites.addStandby(1)
    const [durable, transient] = [
      await sites.addQueue(sites.east[0], 'durable'),
      await sites.addQueue(sites.east[0], 'transient'),
    ]
    for (const text of ['acknowledged', 'held', 'fresh']) publish(sites, durable, text)
    const dormant = await sites.addQueue(sites.east[0], 'dormant')
    for (const text of ['consumed', 'fresh']) publish(sites, transient, text, { persistent: false })
    publish(sites, dormant, 'fresh', { persistent: false })
    await take(sites, transient, sites.east[0], true)
    await take(sites, durable, sites.east[0], true)
    await take(sites, durable, sites.east[0], false)

    await sites.switchOver()
    expect(await drain(sites, durable, sites.west[0])).toEqual(['held*', 'fresh'])
    expect(await drain(sites, transient, sites.west[0])).toEqual(['fresh'])
    expect(await drain(sites, dormant, sites.west[0])).toEqual(['fresh'])
  })

  test('marks no message of a vhost that only the switchover has copied (STANDBYCOPY-3)', async () => {
    const sites = await Scenario.form(1, 1)
    await sites.propose(sites.east[0], { kind: 'setStandbyVhosts', vhosts: ['other'] })
    const uid = await sites.addQueue(sites.east[0], 'uncovered')
    publish(sites, uid, 'fresh')

    await sites.switchOver()
    expect(await drain(sites, uid, sites.west[0])).toEqual(['fresh'])
  })

  test("keeps the old leader's log, synchronises manual mirrors, and notes the received index (RECEIVED-2)", async () => {
    const sites = await Scenario.form(2, 2)
    const policy = { vhost: VHOST, name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition: MANUAL }
    await sites.propose(sites.east[0], { kind: 'setPolicy', ...policy })
    const uid = await sites.addQueue(sites.east[0], 'q')
    for (const text of ['one', 'two']) publish(sites, uid, text)
    const { lastIndex } = leaderOf(sites, uid, sites.east[0]).localQueue(uid)

    await sites.switchOver()
    await sites.cluster.pass(5_000)
    const record = sites.west[0].metadata.queueByUid(uid)
    const stored = sites.east.map(({ id, application }) => [id === record.standby, application.messageLog.liveMessages])
    expect(stored.toSorted()).toEqual([
      [false, 0],
      [true, 2],
    ])
    expect(record.syncSet).toHaveLength(2)
    expect(leaderOf(sites, uid, sites.west[0]).receivedAtSiteChange(uid)).toBe(lastIndex)
    for (const { application } of sites.west) expect(application.messageLog.notesOf(uid).has('site-change')).toBe(true)
  })
})
