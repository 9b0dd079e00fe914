/** The standby's side of the replicas, on whole brokers in memory. */
import { describe, expect, test } from 'vitest'
import { TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'
import { STANDBY, StandbyCluster } from '../../../test-support/standby-cluster.ts'
import { readReceived } from '../records/notes/standby-notes.ts'

const AMPLE = { hasMemoryAlarm: false, hasDiskAlarm: false, spareDiskBytes: Number.POSITIVE_INFINITY }

async function withMessages(count, options?, facts?) {
  const cluster = await StandbyCluster.withStandby(options)
  const uid = await cluster.declare('q', 'a', facts)
  await cluster.send(uid, count)

  const queue = () => cluster.node().directory.localQueue(uid)
  const setResources = (resources) => {
    cluster.standby.capacity.resources = () => ({ ...AMPLE, ...resources })
  }
  const received = () => readReceived(cluster.copiedNotes(uid), cluster.node(STANDBY).directory.replica(uid).lastIndex)
  return { cluster, uid, queue, setResources, received }
}

describe('settlements and notes', () => {
  test('are applied only up to the released mark (DEFER-1, STANDBYCOPY-1)', async () => {
    const { cluster, uid, queue } = await withMessages(3)
    await cluster.consume(uid, 1)
    queue().note('floor x', 'first')
    const { round } = cluster.ask()
    await cluster.consume(uid, 1)
    queue().note('floor x', 'second')
    await cluster.mark({ mayRelease: true })
    expect([cluster.copied(uid), cluster.copiedNotes(uid).get('floor x')]).toEqual([3, undefined])

    await cluster.mark({ mayRelease: true, releasedRound: round })
    expect([cluster.copied(uid), cluster.copiedNotes(uid).get('floor x')]).toEqual([2, 'first'])
  })

  test("record that a prepared part's messages have been written since (DEFER-5)", async () => {
    const { cluster, uid, queue } = await withMessages(0)
    const head = { attempt: 1, coordinator: uid, chunks: 1 }
    for (const id of ['applied', 'aborted']) queue().note(`transaction commit ${id}`, JSON.stringify(head))
    const { round } = cluster.ask()
    queue().note('transaction commit applied', JSON.stringify({ ...head, indexes: [1] }))
    for (const id of ['applied', 'aborted']) queue().note(`transaction commit ${id}`, '')
    await cluster.mark({ mayRelease: true })
    await cluster.mark({ mayRelease: true, releasedRound: round })

    const copied = (id) => JSON.parse(cluster.copiedNotes(uid).get(`transaction commit ${id}`))
    expect(copied('applied')).toEqual({ ...head, isWritten: true })
    expect(copied('aborted')).toEqual(head)
  })

  test('of a new session are deferred too, and replace the earlier ones (DEFER-2, STANDBYCOPY-1)', async () => {
    const { cluster, uid, queue } = await withMessages(3)
    queue().note('floor gone', 'x')
    await cluster.release()
    queue().note('floor x', 'replaced')
    await cluster.mark()

    cluster.feeds().feedOf(STANDBY).fallBehind(uid)
    queue().note('floor x', '')
    queue().note('floor gone', '')
    queue().remove(queue().lastIndex)
    await cluster.flow()
    expect([cluster.copied(uid), cluster.copiedNotes(uid).has('floor gone')]).toEqual([3, true])

    await cluster.release()
    expect(cluster.copied(uid)).toBe(2)
    expect([...cluster.copiedNotes(uid).keys()]).toEqual(['standby'])
  })

  test('take bounded memory while rounds fail (DEFER-3)', async () => {
    const { cluster, uid, queue } = await withMessages(0)
    for (let round = 0; round < 30; round += 1) {
      await cluster.send(uid, 1)
      await cluster.consume(uid, 1)
      queue().note(`floor ${round}`, 'x')
      queue().note(`floor ${round - 1}`, '')
      await cluster.mark()
    }
    expect(cluster.copied(uid)).toBe(30)
    expect(cluster.standby.deferred.size).toBeLessThan(10)

    cluster.node(STANDBY).turn.sliceMessages = 1
    await cluster.release()
    expect([cluster.copied(uid), cluster.standby.deferred.withheldBytes]).toEqual([0, 0])
    expect([...cluster.copiedNotes(uid).keys()]).toEqual(['standby', 'floor 29'])
  })

  test('beyond the limit drop only the messages after the last mark that could release (DEFER-4, RECEIVED-1)', async () => {
    const { cluster, uid, setResources, received } = await withMessages(2)
    await cluster.mark({ mayRelease: true })
    await cluster.send(uid, 3)
    const indexes = await cluster.consume(uid, 4)
    await cluster.mark()
    expect(cluster.copied(uid), 'within the limit').toBe(5)

    setResources({ spareDiskBytes: 0 })
    await cluster.mark()
    const { directory } = cluster.node(STANDBY)
    expect(indexes.map((index) => directory.holds(uid, index))).toEqual([true, true, false, false])
    expect(received()).toEqual({ index: indexes[2] - 1, hasHole: true })

    await cluster.release()
    expect([cluster.copied(uid), received().hasHole]).toEqual([1, false])
  })

  test('drop nothing that a restart has recovered (DEFER-4)', async () => {
    const { cluster, uid, setResources } = await withMessages(2)
    await cluster.mark()
    await cluster.reboot(STANDBY, cluster.node(STANDBY).disk)
    setResources({ spareDiskBytes: 0 })
    await cluster.send(uid, 1)
    await cluster.consume(uid, 3)
    await cluster.mark()
    expect(cluster.copied(uid)).toBe(2)
  })
})

describe('the answer to a mark', () => {
  test('waits for the disk (ANSWER-1)', async () => {
    const { cluster, uid } = await withMessages(0)
    cluster.node(STANDBY).disk.hold()
    await cluster.send(uid, 1)
    const asked = cluster.ask()
    await cluster.flow()
    expect(asked.report).toBeUndefined()

    cluster.node(STANDBY).disk.proceed()
    await cluster.flow()
    expect(asked.report).toMatchObject({ isClean: true })
  })

  test('waits for the metadata (ANSWER-1)', async () => {
    const { cluster } = await withMessages(0)
    const { metadata } = cluster.node(STANDBY)
    metadata.isLagging = true
    await cluster.commit({ kind: 'addVhost', name: 'late', description: '', tags: [] })
    const asked = cluster.ask()
    await cluster.flow()
    expect(asked.report).toBeUndefined()

    metadata.isLagging = false
    await cluster.flow()
    expect(asked.report).toMatchObject({ isClean: true })
  })
})

describe('an alarm on the standby', () => {
  test.each(['hasMemoryAlarm', 'hasDiskAlarm'])(
    '%s stops the copy but no confirm, and the copy continues afterwards (CAPACITY-1, ANSWER-2, STANDBYCOPY-2)',
    async (alarm) => {
      const { cluster, uid, setResources } = await withMessages(1)
      setResources({ [alarm]: true })
      await cluster.mark()
      const tracker = new TestTracker()
      await cluster.send(uid, 2, { tracker })
      await cluster.pass(3_000)
      expect([tracker.state, cluster.copied(uid)]).toEqual(['aa', 1])
      expect(await cluster.mark()).toMatchObject({ isClean: false, behindCount: 1 })

      setResources({})
      await cluster.pass(3_000)
      expect(cluster.copied(uid)).toBe(3)
      expect(await cluster.mark()).toMatchObject({ isClean: true })
    },
  )

  test('that withheld messages have caused does not keep them from being released (CAPACITY-2)', async () => {
    const { cluster, uid, setResources } = await withMessages(10)
    await cluster.mark({ mayRelease: true })
    await cluster.consume(uid, 10)
    setResources({ hasDiskAlarm: true })
    await cluster.mark()
    await cluster.send(uid, 1)
    await cluster.pass(3_000)

    expect(await cluster.mark()).toMatchObject({ isClean: true })
  })
})

describe('a replica', () => {
  test('notes the hole of an unfinished copy before any later message (RECEIVED-1)', async () => {
    const { cluster, uid, queue, received } = await withMessages(2, { config: { standbySyncBytesPerSecond: 100_000 } })
    const completeIndex = queue().lastIndex
    expect(received()).toEqual({ index: completeIndex, hasHole: false })

    cluster.network.break('a', STANDBY)
    await cluster.send(uid, 40, { bytes: 10_000 })
    await cluster.reconnect()
    await cluster.send(uid, 1)
    expect(received()).toEqual({ index: completeIndex, hasHole: true })

    await cluster.pass(6_000)
    expect(received()).toEqual({ index: queue().lastIndex, hasHole: false })
  })

  test('survives a restart, and is dropped when its vhost is no longer covered (STANDBYCOPY-4)', async () => {
    const { cluster, uid } = await withMessages(2)
    await cluster.mark()
    const { messageLog } = await cluster.reboot(STANDBY, cluster.node(STANDBY).disk, { peers: [] })
    await cluster.pass(3_000)
    expect(messageLog.liveMessages).toBe(2)

    const feed = cluster.feeds().feedOf(STANDBY)
    feed.flush = () => {}
    await cluster.reconnect()
    await cluster.pass(3_000)
    expect(messageLog.liveMessages, 'while the leader is connected, and has opened no session').toBe(2)

    const { appendedSequence } = messageLog
    delete feed.flush
    await cluster.pass(2_000)
    expect([cluster.copied(uid), messageLog.appendedSequence], 'nothing is copied again').toEqual([2, appendedSequence])

    await cluster.commit({ kind: 'setStandbyVhosts', vhosts: [] })
    expect([messageLog.liveMessages, cluster.copiedNotes(uid).size]).toEqual([0, 0])
    await cluster.commit({ kind: 'setStandbyVhosts', vhosts: [VHOST] })
    await cluster.flow()
    expect(cluster.copied(uid)).toBe(2)
  })
})

test.each([7_200_000, -7_200_000])(
  'CLOCK-2: a clock that was %i ms ahead does not date later messages',
  async (aheadMs) => {
    const { cluster, uid, queue } = await withMessages(0)
    const { directory, messageLog } = cluster.node(STANDBY)
    const arrivalOfNext = async () => {
      await cluster.send(uid, 1)
      messageLog.readHead(directory.replica(uid).positionOf(queue().lastIndex))
      return messageLog.head.arrivalMs - cluster.time.wallMs()
    }
    cluster.clocksAheadMs.set(STANDBY, aheadMs)
    await cluster.mark()
    expect(await arrivalOfNext()).toBeCloseTo(aheadMs, -3)

    cluster.clocksAheadMs.clear()
    expect(await arrivalOfNext()).toBeCloseTo(0, -3)
  },
)
