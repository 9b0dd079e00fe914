/** The primary's side of the standby replicas, on whole brokers in memory. */
import { describe, expect, test } from 'vitest'
import { TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'
import { IDLE_MS, STANDBY, StandbyCluster } from '../../../test-support/standby-cluster.ts'

const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }

async function withQueue(options?, facts?) {
  const cluster = await StandbyCluster.withStandby(options)
  return { cluster, uid: await cluster.declare('q', 'a', facts) }
}

describe('a queue that is up to date', () => {
  test('sends its persistent messages, and no transient ones (QUEUEFEED-2)', async () => {
    const { cluster, uid } = await withQueue()
    await cluster.send(uid, 3)
    await cluster.send(uid, 2, { persistent: false })

    expect(cluster.copied(uid)).toBe(3)
    expect(await cluster.mark()).toMatchObject({ isClean: true, behindCount: 0, pendingBytes: 0 })
  })

  test('is declared, falls asleep, accepts messages, wakes and is deleted without a gap (QUEUEMARK-3)', async () => {
    const cluster = await StandbyCluster.withStandby()
    const { gaps } = await cluster.mark()
    const uid = await cluster.declare('q', 'a')
    await cluster.send(uid, 2)
    await cluster.consume(uid, 1)
    await cluster.pass(3 * IDLE_MS)
    expect(cluster.node(STANDBY).directory.replica(uid)?.isDormant, 'STANDBYCOPY-4').toBe(true)

    await cluster.send(uid, 1)
    expect(cluster.node().directory.dormant.find(uid)?.size, 'the queue has stayed dormant').toBe(2)
    await cluster.consume(uid, 1)
    expect(await cluster.release()).toMatchObject({ isClean: true, gaps })
    expect(cluster.copied(uid)).toBe(1)

    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', uid, force: false })
    expect(await cluster.mark()).toMatchObject({ isClean: true, gaps })
    expect(cluster.node(STANDBY).messageLog.liveMessages).toBe(0)
  })

  test('sends its transient messages during a switchover, also the existing ones (QUEUEFEED-2)', async () => {
    const { cluster, uid } = await withQueue()
    await cluster.send(uid, 2, { persistent: false })
    await cluster.commit({ kind: 'beginSwitchover' })
    await cluster.send(uid, 1, { persistent: false })
    expect(await cluster.mark()).toMatchObject({ isClean: true })

    const { directory } = await cluster.reboot(STANDBY, cluster.node(STANDBY).disk, { peers: [] })
    const { lastIndex } = cluster.node().directory.localQueue(uid)
    const stored = [0, 1, 2].map((back) => directory.holds(uid, lastIndex - back))
    expect(stored, 'STANDBYCOPY-1: they survive a restart').toEqual([true, true, true])
  })
})

describe('one large record puts no queue behind (QUEUEFEED-5)', () => {
  async function withSmallLimits() {
    const { cluster, uid } = await withQueue()
    cluster.network.windowBytes = 10_000
    cluster.feeds().waitingBytesMax = 10_000
    await cluster.send(uid, 1)
    return { cluster, uid }
  }

  test('if it is a message', async () => {
    const { cluster, uid } = await withSmallLimits()
    const { gaps } = await cluster.mark()
    cluster.node().lanes.hold(STANDBY)
    await cluster.send(uid, 1, { bytes: 600_000 })
    await cluster.send(uid, 1)

    cluster.node().lanes.release(STANDBY)
    expect(await cluster.mark()).toMatchObject({ isClean: true, gaps })
  })

  test('if it opens a session, which a busy queue would otherwise repeat forever', async () => {
    const { cluster, uid } = await withSmallLimits()
    const queue = cluster.node().directory.localQueue(uid)
    cluster.node().lanes.hold(STANDBY)
    cluster.feeds().feedOf(STANDBY).fallBehind(uid)
    for (let i = 0; i < 600; i += 1) queue.note(`floor ${i}`, 'x'.repeat(1_000))
    await cluster.flow()
    const { gaps } = cluster.feeds().reportNow()
    await cluster.send(uid, 1)

    cluster.node().lanes.release(STANDBY)
    await cluster.flow()
    expect(await cluster.mark()).toMatchObject({ isClean: true, gaps })
  })
})

describe('a standby that does not read', () => {
  test('delays no confirm and no dormancy, and takes bounded memory (QUEUEFEED-1, QUEUEFEED-5)', async () => {
    const { cluster, uid } = await withQueue()
    cluster.network.windowBytes = 10_000
    cluster.feeds().waitingBytesMax = 10_000
    const { gaps } = await cluster.mark()
    cluster.node().lanes.hold(STANDBY)

    const tracker = new TestTracker()
    for (let i = 0; i < 20; i += 1) await cluster.send(uid, 5, { tracker, bytes: 1_000 })
    await cluster.pass(3 * IDLE_MS)
    for (let i = 0; i < 100; i += 1) cluster.ask()
    expect(tracker.state).toBe('a'.repeat(100))
    expect(cluster.node().directory.dormant.find(uid)).toBeDefined()
    expect(cluster.node().directory.links.get(STANDBY).waitingBytes).toBeLessThan(20_000)
    expect(await cluster.mark()).toMatchObject({ isClean: false, behindCount: 1, gaps: gaps + 1 })

    cluster.node().lanes.release(STANDBY)
    await cluster.flow()
    expect(cluster.copied(uid)).toBe(100)
    expect(await cluster.mark()).toMatchObject({ isClean: true })
  })
})

describe('a queue that is behind', () => {
  test('is copied when a standby joins, dormant and paged out, without waking (QUEUEFEED-3)', async () => {
    const cluster = await StandbyCluster.withoutStandby({ messageLog: { pageBytes: 1024, memoryBytes: 0 } })
    const [uid, empty] = [await cluster.declare('q', 'a'), await cluster.declare('empty', 'a')]
    await cluster.send(uid, 40, { bytes: 300 })
    await cluster.send(uid, 3, { persistent: false })
    await cluster.pass(3 * IDLE_MS)
    const { wakes } = cluster.node().directory.dormant.counts

    await cluster.addStandby()
    expect([cluster.copied(uid), cluster.copied(empty)]).toEqual([40, 0])
    expect(cluster.node().directory.dormant.counts.wakes).toBe(wakes)
    expect(await cluster.mark()).toMatchObject({ isClean: true })
  })

  test('makes no mark clean until its last message is sent, at the configured rate (QUEUEFEED-3, QUEUEFEED-4)', async () => {
    const { cluster, uid } = await withQueue({ config: { standbySyncBytesPerSecond: 500_000 } })
    cluster.network.break('a', STANDBY)
    await cluster.send(uid, 100, { bytes: 10_000 })
    await cluster.reconnect()
    expect(await cluster.mark()).toMatchObject({ isClean: false, behindCount: 1 })
    const before = cluster.copied(uid)
    expect(before).toBeLessThan(50)

    cluster.network.break('a', STANDBY)
    await cluster.reconnect()
    expect(cluster.feeds().reportNow().pendingBytes, 'the copy resumes').toBeLessThan(800_000)
    await cluster.pass(3_000)
    expect(cluster.copied(uid)).toBe(100)
    expect(await cluster.mark()).toMatchObject({ isClean: true })
  })

  test('has at most a window of missing messages unsynced (QUEUEFEED-4)', async () => {
    const { cluster, uid } = await withQueue()
    cluster.network.windowBytes = 8_388_608
    cluster.network.break('a', STANDBY)
    await cluster.send(uid, 60, { bytes: 100_000 })
    cluster.node(STANDBY).disk.hold()
    await cluster.reconnect()
    await cluster.pass(3_000)
    expect(cluster.copied(uid)).toBeLessThan(46)

    await cluster.send(uid, 1)
    expect(cluster.node(STANDBY).directory.holds(uid, cluster.node().directory.localQueue(uid).lastIndex)).toBe(true)
    cluster.node(STANDBY).disk.proceed()
    await cluster.pass(2_000)
    expect(cluster.copied(uid)).toBe(61)
  })

  test('is listed in slices after a break of the lane, and no mark is clean meanwhile (QUEUEFEED-7)', async () => {
    const { cluster } = await withQueue()
    for (let i = 0; i < 8; i += 1) await cluster.declare(`other ${i}`, 'a')
    const last = await cluster.declare('last', 'a')
    const feed = cluster.feeds().feedOf(STANDBY)
    cluster.node().turn.sliceMessages = 1

    feed.fallBehindWithAll()
    expect(feed.behindCount, 'one slice has been listed').toBe(1)
    feed.forget(cluster.node().metadata.current.queue(VHOST, 'q').uid)
    expect(cluster.ask().report).toMatchObject({ isClean: false })

    cluster.network.break('a', STANDBY)
    await cluster.send(last, 2)
    await cluster.reconnect()
    expect(cluster.copied(last)).toBe(2)
    expect(await cluster.mark()).toMatchObject({ isClean: true })
  })

  test('sends many requeue notes in slices ahead of its session', async () => {
    const { cluster, uid } = await withQueue({}, QUORUM)
    await cluster.send(uid, 5)
    cluster.network.break('a', STANDBY)
    const handle = cluster.handle('a', uid)
    const taken = []
    while (taken.length < 5) taken.push(await cluster.take(handle))
    for (const { index } of taken) handle.settle(index, 'requeue')

    cluster.node().turn.sliceMessages = 1
    await cluster.reconnect()
    await cluster.release()
    expect([...cluster.copiedNotes(uid).keys()].filter((key) => key.startsWith('returns '))).toHaveLength(5)
  })

  test('sends many deduplication ids in slices too', async () => {
    const { cluster, uid } = await withQueue({}, QUORUM)
    await cluster.send(uid, 1)
    cluster.network.break('a', STANDBY)
    const { notes } = cluster.node().directory.localQueue(uid)
    for (let slot = 0; slot < 5; slot += 1) notes.set(`id ${slot} `, `1 - order-${slot}`)
    notes.all = () => [] // The ids must not depend on the unsliced list.

    cluster.node().turn.sliceMessages = 1
    await cluster.reconnect()
    await cluster.release()
    const ids = [...cluster.copiedNotes(uid)].filter(([key]) => key.startsWith('id '))
    expect(ids).toEqual([0, 1, 2, 3, 4].map((slot) => [`id ${slot} `, `+1 - order-${slot}`]))
  })

  test('is compared again by its next leader, which is a gap on both nodes (QUEUEMARK-3)', async () => {
    const { cluster, uid } = await withQueue({ primaries: ['a', 'b'] }, QUORUM)
    await cluster.send(uid, 2)
    const gapsOf = () => ['a', 'b'].map((node) => cluster.feeds(node).reportNow().gaps)
    const [onA, onB] = gapsOf()

    await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
    expect(gapsOf()).toEqual([onA + 1, onB + 1])
    await cluster.send(uid, 1)
    expect(await cluster.mark({}, 'b')).toMatchObject({ isClean: true })
    expect(cluster.copied(uid)).toBe(3)
  })
})

describe('a mark', () => {
  test('is not clean if a queue falls behind before its answer (QUEUEMARK-1)', async () => {
    const { cluster, uid } = await withQueue()
    const asked = cluster.ask()
    cluster.feeds().feedOf(STANDBY).fallBehind(uid)
    await cluster.flow()
    expect(asked.report).toMatchObject({ isClean: false })
  })

  test('waits for the commit parts that were prepared when it was asked (QUEUEMARK-2)', async () => {
    const { cluster, uid } = await withQueue()
    const partOf = () => ({ isPending: true, queue: cluster.handle('a', uid).commits })
    const parts = [partOf()]
    cluster.node().directory.commits.parts = () => [...parts]

    const asked = cluster.ask()
    parts.push(partOf())
    await cluster.flow()
    expect(asked.report).toBeUndefined()

    parts[0].isPending = false
    await cluster.flow()
    expect(asked.report).toMatchObject({ isClean: true })
  })
})
