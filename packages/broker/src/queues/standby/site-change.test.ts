/** Changes of the primary site, and the speed of a copy, on whole nodes with 80 ms of round trip. */
import { plainToTable } from '@warren/codec'
import { promoteSite } from '@warren/server/lifecycle'
import { DEFAULT_BROKER_CONFIG } from '@warren/session'
import { describe, expect, test } from 'vitest'
import { DEFAULT_SETTINGS, SimCluster } from '../../../../sim/src/cluster/sim-cluster.ts'
import { World } from '../../../../sim/src/world/world.ts'
import { get, QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'

const WAIT_MS = 60_000
const MANUAL = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'manual' })

class Sites {
  static async form(primaries, hooks = {}) {
    const sites = new Sites()
    sites.world = new World(1)
    sites.cluster = new SimCluster(sites.world, { ...DEFAULT_SETTINGS, hasOneHistory: false })
    sites.cluster.network.siteDelayMs = 40
    await sites.cluster.form({ onServing: () => {}, ...hooks }, primaries, 'east')
    sites.east = sites.cluster.nodesOf('east')
    return sites
  }

  async addStandby(size) {
    this.west = await this.cluster.addStandby(size, 'west')
  }

  async propose(node, command) {
    const outcomes = []
    node.service.propose(command, (outcome) => outcomes.push(outcome))
    await this.cluster.until(`${command.kind} is answered`, WAIT_MS, () => outcomes.length > 0)
  }

  async declare(name, more = {}) {
    const [node] = this.east
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    const place = { vhost: VHOST, name, leader: node.id, mirrors: [] }
    await this.propose(node, { kind: 'declareQueue', ...place, ...flags, arguments: plainToTable(more) })
    return node.metadata.queue(VHOST, name).uid
  }

  /** The directory of the queue's leader, which `node` knows. */
  leaderOf(uid, node) {
    return this.cluster.nodes.get(node.metadata.queueByUid(uid).leader).application.directory
  }

  publish(uid, text, options, node = this.east[0]) {
    const directory = this.leaderOf(uid, node)
    QueueCluster.prototype.publish.call(
      { node: () => ({ directory }) },
      '',
      [directory.localHandle(uid)],
      text,
      options,
    )
  }

  async take(uid, node, noAck) {
    const got = get(this.leaderOf(uid, node).localHandle(uid), noAck)
    await this.cluster.until('the get is answered', WAIT_MS, () => got.text !== undefined)
    return got
  }

  async drain(uid, node) {
    const texts = []
    while (texts.at(-1) !== '') texts.push((await this.take(uid, node, true)).text)
    return texts.slice(0, -1)
  }

  /** Long enough for the rounds to release everything. */
  release() {
    return this.cluster.pass(5_000)
  }

  async promote() {
    const [node] = this.west
    for (const lost of this.east) lost.crash()
    await this.cluster.pass(10_000)
    void promoteSite(node, { isForced: true, isDryRun: false }, { clock: node.process, timers: node.process })
    await this.cluster.until('the west serves', WAIT_MS, () => node.isServing)
  }

  async switchOver() {
    const [node] = this.east
    await this.propose(node, { kind: 'beginSwitchover' })
    await this.cluster.until('the west serves', WAIT_MS, () => this.west.every(({ isServing }) => isServing))
    await this.cluster.settle('the sites have changed their roles')
  }
}

const DEDUPLICATING = { 'x-message-deduplication': true, 'x-cache-ttl': 600_000 }
const WITH_ID = { properties: { headers: plainToTable({ 'x-deduplication-header': 'id' }) } }

test('missing messages are copied at 20 MB/s or more, in virtual time (QUEUEFEED-4)', async () => {
  const messageLog = { segmentBytes: 16_777_216, pageBytes: 1_048_576 }
  const brokerOptions = () => ({ extensions: [], config: DEFAULT_BROKER_CONFIG })
  const sites = await Sites.form(1, { brokerOptions, configure: (core) => ({ ...core, messageLog }) })
  sites.cluster.fabric.lanes.windowBytes = 8_388_608
  await sites.addStandby(1)
  const uid = await sites.declare('q')
  const [east, west] = [sites.east[0], sites.west[0]].map(({ application }) => application.directory)
  await sites.release()

  east.standby.feeds.feedOf(sites.west[0].id).fallBehind(uid)
  for (let i = 0; i < 400; i += 1) sites.publish(uid, 'm', { bytes: 50_000 })
  const startMs = sites.world.nowMs
  await sites.cluster.until('the standby has the messages', WAIT_MS, () => west.replicaSize(uid) === 400)
  expect(sites.world.nowMs - startMs).toBeLessThan(1_000)
})

describe('a forced promotion', () => {
  test('marks every message, and keeps delivery counts and deduplication ids (STANDBYCOPY-3)', async () => {
    const sites = await Sites.form(1)
    await sites.addStandby(1)
    const [[east], [west]] = [sites.east, sites.west]
    const limited = await sites.declare('limited', { 'x-queue-type': 'quorum', 'x-delivery-limit': 1 })
    const unique = await sites.declare('unique', DEDUPLICATING)
    const requeueFirst = async (node) => {
      const { index, text } = await sites.take(limited, node, false)
      sites.leaderOf(limited, node).localHandle(limited).settle(index, 'requeue')
      return text
    }

    for (const text of ['failed once', 'fresh']) sites.publish(limited, text)
    await requeueFirst(east)
    sites.publish(unique, 'first', WITH_ID)
    await sites.take(unique, east, true)
    await sites.release()
    await sites.promote()

    expect([await requeueFirst(west), await requeueFirst(west)]).toEqual(['failed once*', 'fresh*'])
    expect(await sites.drain(limited, west), 'only one message has reached the limit').toEqual(['fresh*'])
    sites.publish(unique, 'again', WITH_ID, west)
    expect(await sites.drain(unique, west)).toEqual([])
  })
})

describe('a planned switchover', () => {
  test('keeps the deduplication id of a transient message', async () => {
    const sites = await Sites.form(1)
    await sites.addStandby(1)
    const uid = await sites.declare('unique', DEDUPLICATING)
    sites.publish(uid, 'first', { ...WITH_ID, persistent: false })

    await sites.switchOver()
    sites.publish(uid, 'again', WITH_ID, sites.west[0])
    expect(await sites.drain(uid, sites.west[0])).toEqual(['first'])
  })

  test('marks only delivered messages, also transient ones (STANDBYCOPY-3, QUEUEFEED-6)', async () => {
    const config = { ...DEFAULT_BROKER_CONFIG }
    const sites = await Sites.form(1, { brokerOptions: () => ({ extensions: [], config }) })
    await sites.addStandby(1)
    const [durable, transient] = [await sites.declare('durable'), await sites.declare('transient')]
    for (const text of ['acknowledged', 'held', 'fresh']) sites.publish(durable, text)
    const dormant = await sites.declare('dormant')
    for (const text of ['consumed', 'fresh']) sites.publish(transient, text, { persistent: false })
    sites.publish(dormant, 'fresh', { persistent: false })
    await sites.take(transient, sites.east[0], true)
    await sites.take(durable, sites.east[0], true)
    await sites.take(durable, sites.east[0], false)

    await sites.switchOver()
    expect(await sites.drain(durable, sites.west[0])).toEqual(['held*', 'fresh'])
    expect(await sites.drain(transient, sites.west[0])).toEqual(['fresh'])
    expect(await sites.drain(dormant, sites.west[0])).toEqual(['fresh'])
  })

  test('marks no message of a vhost that only the switchover has copied (STANDBYCOPY-3)', async () => {
    const sites = await Sites.form(1)
    await sites.addStandby(1)
    await sites.propose(sites.east[0], { kind: 'setStandbyVhosts', vhosts: ['other'] })
    const uid = await sites.declare('uncovered')
    sites.publish(uid, 'fresh')

    await sites.switchOver()
    expect(await sites.drain(uid, sites.west[0])).toEqual(['fresh'])
  })

  test("keeps the old leader's log, synchronises manual mirrors, and notes the received index (RECEIVED-2)", async () => {
    const sites = await Sites.form(2)
    await sites.addStandby(2)
    const policy = { vhost: VHOST, name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition: MANUAL }
    await sites.propose(sites.east[0], { kind: 'setPolicy', ...policy })
    const uid = await sites.declare('q')
    for (const text of ['one', 'two']) sites.publish(uid, text)
    const { lastIndex } = sites.leaderOf(uid, sites.east[0]).localQueue(uid)

    await sites.switchOver()
    await sites.cluster.pass(5_000)
    const record = sites.west[0].metadata.queueByUid(uid)
    const stored = sites.east.map(({ id, application }) => [id === record.standby, application.messageLog.liveMessages])
    expect(stored.toSorted()).toEqual([
      [false, 0],
      [true, 2],
    ])
    expect(record.syncSet).toHaveLength(2)
    expect(sites.leaderOf(uid, sites.west[0]).receivedAtSiteChange(uid)).toBe(lastIndex)
    for (const { application } of sites.west) expect(application.messageLog.notesOf(uid).has('site-change')).toBe(true)
  })
})
