/** `StreamLeader` and `LeaderService` on a real log, with replicas that the test plays. */
import { ChunkBuilder } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { StreamStore } from '@warren/storage'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, fakeNode, promisesSettled, streamRecord } from '../../test-support/stream-fakes.ts'
import { LocalReplica } from '../replica/local-replica.ts'
import { LeaderService } from './leader-service.ts'
import { CatchUpTurns } from './replica-feed.ts'
import { StreamLeader } from './stream-leader.ts'

function builderOf(...texts: string[]): ChunkBuilder {
  const builder = new ChunkBuilder()
  for (const text of texts) builder.addMessage(Buffer.from(text), 0, text.length)
  return builder
}

/** Node a leads with `inherited` messages from an earlier epoch, each in its own chunk. */
async function leading(more = {}, inherited = '') {
  const node = { ...fakeNode(), turn: { hurry() {} }, diverged: { has: () => false, nameOf: () => undefined } }
  node.store = await StreamStore.open({ ...node, disk: new MemoryDisk(), onFailure: (error) => Promise.reject(error) })
  const { network } = node
  const replica = new LocalReplica(node, 7)
  replica.update(streamRecord(more))
  const log = await replica.open()
  for (const text of inherited) log.append(builderOf(text), 1)
  const leader = new StreamLeader(node, replica, log, replica.record, { turns: new CatchUpTurns() })
  const coordinator = { received: vi.fn(), disconnected: vi.fn(), close: vi.fn() }
  const service = new LeaderService(node, leader, () => coordinator)
  const sentTo = (to: string, kind: string) => network.sent.filter((sent) => sent.to === to && sent.kind === kind)
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 4; i += 1) {
      network.endTurn()
      await promisesSettled()
    }
  }
  const send = async (nodes: string, message: object): Promise<void> => {
    for (const from of nodes) service.receive(from, { session: sentTo(from, 'open').at(-1)?.session, ...message })
    await settle()
  }
  let last = 0
  await settle()
  return {
    node,
    log,
    replica,
    leader,
    service,
    coordinator,
    sentTo,
    settle,
    send,
    have: (nodes: string, endIndex = 0, report = {}) =>
      send(nodes, { kind: 'have', endIndex, syncedIndex: endIndex, isPartial: false, ...report }),
    ack: (nodes: string, syncedIndex = log.endIndex) => send(nodes, { kind: 'ack', syncedIndex }),
    async publish(texts: string, from = 'd'): Promise<void> {
      last += 1
      service.receive(from, { kind: 'batch', incarnation: 1, sequence: last, publisher: '' }, chunkOf(0, [...texts]))
      await settle()
    },
    /** Returns a function that gives the answer, once there is one. */
    async ask(kind: string, question = {}) {
      last += 1
      const id = last
      await send('e', { kind: 'askLeader', id, question: { kind, ...question } })
      return () => sentTo('e', 'reply').find((reply) => reply.id === id)?.result
    },
    tick(...times: number[]): string[] {
      for (const nowMs of times) service.tick(nowMs)
      return node.proposals.map(({ kind, node: member, to }) => `${kind} ${member ?? to}`)
    },
  }
}

const ALONE = { mirrors: [], syncSet: ['a'] }
const WITHOUT_C = { syncSet: ['a', 'b'] }

describe('commits', () => {
  test('cover the chunks that the whole sync set has synced, and reach every replica (STREAM-2, STREAM-5)', async () => {
    const { replica, leader, have, ack, publish, sentTo } = await leading({}, 'x')
    await have('b', 1)
    expect(replica.committed.endOffset).toBe(0)
    await have('c', 1)
    await publish('yz')
    const { lastIndex } = leader
    await publish('w')
    await ack('b')
    await ack('c', lastIndex)
    const points = sentTo('b', 'commit').map(({ point }) => `${point.chunkOffset}-${point.endOffset}`)
    expect(points).toEqual(['-1-0', '0-1', '1-3'])
    expect(sentTo('d', 'committed').length).toBe(1)
  })

  test('stop while the sync set is no majority, and continue when it is one again', async () => {
    const { replica, leader, have, ack, publish } = await leading({ syncSet: ['a'], parted: ['b', 'c'] }, 'x')
    await have('b', 1)
    await publish('y')
    await ack('b')
    expect(replica.committed.endOffset).toBe(0)
    leader.update(streamRecord(WITHOUT_C))
    expect(replica.committed.endOffset).toBe(2)
  })

  test('end with the epoch', async () => {
    const { node, replica, service, coordinator, have, ack, send, publish, ask, settle, log } = await leading()
    await have('bc')
    await send('d', { kind: 'toCoordinator' })
    const fetched = await ask('fetch', { offset: 0 })
    await publish('x')
    service.receive('d', { kind: 'batch', incarnation: 2, sequence: 1, publisher: '' }, chunkOf(0, ['y']))
    service.close()
    await ack('bc')
    service.leader.update(streamRecord(ALONE))
    service.tick(node.time.nowMs() + 5000)
    await settle()
    expect(replica.committed.endOffset).toBe(0)
    expect(log.endOffset).toBe(1)
    expect(replica.isCurrent).toBe(false)
    expect(fetched()).toBeUndefined()
    expect(coordinator.close).toHaveBeenCalledOnce()
  })

  test('a closed leader sends and proposes nothing', async () => {
    const { node, service, leader, have, publish, tick } = await leading()
    await have('bc')
    await publish('x')
    service.close()
    node.network.sent.length = 0
    leader.append(builderOf('y'))
    leader.flush()
    expect(node.network.sent.length).toBe(0)
    expect(tick(0, 5000)).toEqual([])
  })

  test('chunks name the epoch by the index at which it began (STREAM-6)', async () => {
    const { log, publish } = await leading({ ...ALONE, epochs: [{ begunAt: 40 }] })
    await publish('x')
    expect(log.epochs).toMatchObject([{ epoch: 40 }])
  })

  test('a closed leader lets readers skip lost chunks that a replica lacks', async () => {
    const { replica, service } = await leading({}, 'x')
    expect(replica.maySkip({ endIndex: 9 })).toBe(false)
    service.close()
    expect(replica.maySkip({ endIndex: 9 })).toBe(true)
  })

  test('a restored chunk keeps its offset and time, unless the log is beyond them', async () => {
    const { log, leader, replica, settle } = await leading(ALONE)
    leader.appendRestored(builderOf('x'), 10, 5000)
    leader.appendRestored(builderOf('y'), 3, 4000)
    leader.flush()
    await settle()
    expect(replica.committed.endOffset).toBe(12)
    expect(await log.timeAt(10)).toBe(5000)
    expect(await log.timeAt(11)).toBe(5000)
  })
})

describe('replication sessions', () => {
  test('start again at the next tick after a replica has ended one, and at once on a new lane', async () => {
    const { service, send, sentTo, tick } = await leading()
    const sessions = () => [...'bc'].map((node) => new Set(sentTo(node, 'open').map(({ session }) => session)).size)
    await send('b', { kind: 'restart' })
    expect(sessions()).toEqual([1, 1])
    tick(0, 1)
    expect(sessions()).toEqual([2, 1])
    for (const node of 'cd') service.laneChanged(node, true)
    expect(sessions()).toEqual([2, 2])
  })

  test('follow the list of replicas, and survive other changes', async () => {
    const { leader, have, publish, sentTo } = await leading({}, 'x')
    await have('bc', 1)
    leader.update(streamRecord({ mirrors: ['b', 'f'], syncSet: ['a', 'b'], mirrorsChangedAt: 2 }))
    await publish('y')
    const counts = (kind: string) => [...'bcf'].map((node) => sentTo(node, kind).length)
    expect(counts('open')).toEqual([1, 1, 1])
    expect(counts('chunks')).toEqual([1, 0, 0])
  })

  test('start again for a replica outside the sync set when the list changes, because it may be a new copy', async () => {
    const { leader, have, sentTo } = await leading({ ...WITHOUT_C, parted: ['c'] }, 'x')
    await have('b', 1)
    leader.update(streamRecord({ ...WITHOUT_C, mirrorsChangedAt: 2 }))
    expect(sentTo('c', 'open').map(({ mirrorsChangedAt }) => mirrorsChangedAt)).toEqual([1, 2])
  })
})

describe('the sync set', () => {
  /** Replica c has started to join, and lacks the uncommitted y. */
  async function joining() {
    const stream = await leading(WITHOUT_C, 'x')
    await stream.have('b', 1)
    await stream.publish('y')
    await stream.have('c', 1)
    await stream.ack('b')
    expect(stream.replica.committed.endOffset).toBe(1)
    expect(stream.node.proposals).toEqual([])
    return stream
  }

  test('gets a joining replica as soon as that has caught up', async () => {
    const { ack, tick } = await joining()
    await ack('c')
    expect(tick()).toEqual(['growSyncSet c'])
  })

  test.each([
    ['ends its session', ({ send }) => send('c', { kind: 'restart' })],
    ['loses its lane', ({ service }) => service.laneChanged('c', false)],
    ['is overdue', ({ tick }) => tick(0, 3000)],
    ['is removed', ({ leader }) => leader.update(streamRecord({ ...WITHOUT_C, mirrors: ['b'] }))],
    [
      'has joined and left',
      ({ leader }) => {
        for (const record of [{}, WITHOUT_C]) leader.update(streamRecord(record))
      },
    ],
  ])('does not wait for a joining replica that %s', async (_, event) => {
    const stream = await joining()
    await event(stream)
    expect(stream.replica.committed.endOffset).toBe(2)
  })

  test('waits for a replica that was dropped as overdue only from the next tick on', async () => {
    const { ack, tick } = await joining()
    tick(0, 3000)
    await ack('c')
    expect(tick()).toEqual([])
    expect(tick(4000)).toEqual(['growSyncSet c'])
  })

  test.each([
    ['has everything', 1, {}, []],
    ['has lost committed chunks', 0, {}, ['shrinkSyncSet c']],
  ])('keeps a member unless it has lost data: it %s', async (_, endIndex, report, proposals) => {
    const { service, have, tick } = await leading({}, 'x')
    await have('bc', 1)
    service.laneChanged('c', true)
    await have('c', endIndex, report)
    expect(tick(0)).toEqual(proposals)
  })

  test('loses a member that may lack inherited chunks, and keeps one that has not reported yet', async () => {
    const { log, have, tick } = await leading({}, 'xy')
    log.commit(1)
    await have('c', 1, { isPartial: true })
    expect(tick(0)).toEqual(['shrinkSyncSet c'])
  })
})

describe('damage that the leader cannot repair (STREAM-7)', () => {
  /** The chunk up to index 2 is damaged. The lanes are congested, so the replicas stay where they are. */
  async function damaged(isLost: boolean) {
    const stream = await leading({}, 'xy')
    for (const node of 'bc') stream.node.network.congested.add(node)
    const repair = { unrepaired: [{ firstIndex: 1, endIndex: 2 }], isLost: () => isLost }
    Object.defineProperty(stream.replica, 'repair', { value: repair })
    const transfers = () => stream.tick(0).filter((proposal) => proposal.startsWith('transfer'))
    return { ...stream, transfers, maySkip: () => stream.replica.maySkip(repair.unrepaired[0]) }
  }
  const CUT = { isPartial: true, isOnlyCut: true }

  test.each([
    ['one that lacks the chunks', false, { b: [2], c: [1] }, ['transferLeader c'], false],
    ['none if all have them', false, { b: [2, { syncedIndex: 1 }], c: [2] }, [], true],
    ['none that has not reported', true, { b: [2] }, [], false],
    ['one that has not cut its log', true, { b: [1, CUT], c: [1] }, ['transferLeader c'], false],
    ['one that has cut its log only if no copy exists', true, { b: [1, CUT] }, ['transferLeader b'], false],
    ['none that has cut its log while a copy may exist', false, { b: [1, CUT] }, [], false],
  ])('hands the stream to %s', async (_, isLost, reports, proposals, isSkipped) => {
    const { have, transfers, maySkip } = await damaged(isLost)
    for (const [node, report] of Object.entries(reports)) await have(node, ...report)
    expect(transfers()).toEqual(proposals)
    expect(maySkip()).toEqual(isSkipped)
  })

  test('is skipped, and moves nothing, if the chunks are committed', async () => {
    const { log, have, transfers, maySkip } = await damaged(true)
    log.commit(2)
    await have('b', 1)
    expect(transfers()).toEqual([])
    expect(maySkip()).toBe(true)
  })

  test('is proposed again only after an outcome', async () => {
    const { node, have, transfers } = await damaged(true)
    await have('b', 1)
    expect(transfers().length).toBe(1)
    expect(transfers().length).toBe(1)
    node.proposals[0].done()
    expect(transfers().length).toBe(2)
  })
})

describe('the first chunk (STREAM-9)', () => {
  test('waits for the report of every complete replica, and so does whatever must not overtake it', async () => {
    const { log, coordinator, have, ack, send, publish, ask } = await leading()
    const before = await ask('resolve', { spec: { kind: 'next' } })
    await send('d', { kind: 'toCoordinator', message: 1 })
    await send('d', { kind: 'relayed', origin: 'f', message: 2 })
    await publish('x')
    const [after, statistics] = [await ask('resolve', { spec: { kind: 'next' } }), await ask('statistics')]
    await have('b')
    expect(log.endOffset).toBe(0)
    expect(before()).toEqual(ok(0))
    expect(after()).toBeUndefined()
    expect(statistics().ok).toBe(true)
    expect(coordinator.received).not.toHaveBeenCalled()
    await have('c')
    await ack('bc')
    expect(after()).toEqual(ok(1))
    expect(coordinator.received.mock.calls.join(' ')).toBe('d,1 f,2')
  })

  test('drops the waiting writes of a node whose lane has closed, because the node resends them', async () => {
    const { log, service, have, publish } = await leading()
    await publish('x', 'd')
    await publish('yz', 'e')
    service.laneChanged('d', false)
    service.laneChanged('e', true)
    await have('bc')
    expect(log.endOffset).toBe(2)
  })

  test.each([
    ['nothing', () => {}, []],
    ['a publish', ({ publish }) => publish('x'), ['shrinkSyncSet c']],
    ['a restore', ({ service }) => expect(service.requestAppend()).toBe(false), ['shrinkSyncSet c']],
  ])('removes a replica that does not report only if it delays something: %s', async (_, write, proposals) => {
    const stream = await leading()
    await stream.have('b')
    await write(stream)
    expect(stream.tick(0, 1000)).toEqual(proposals)
  })

  test("does not count the leader's own stall against a replica", async () => {
    const stream = await leading()
    await stream.have('b')
    await stream.publish('x')
    stream.service.tick(0, 0)
    stream.service.tick(3000, 2500)
    expect(stream.node.proposals).toEqual([])

    stream.service.tick(4000, 2500)
    expect(stream.node.proposals).toMatchObject([{ kind: 'shrinkSyncSet', node: 'c' }])
  })

  test('leaves the removal of a replica that is down to the command that has declared it down (SLICED-2)', async () => {
    const stream = await leading()
    await stream.have('b')
    await stream.publish('x')
    stream.node.stopped.add('c')
    expect(stream.tick(0, 1000)).toEqual([])
  })

  test("waits until the leader's own files are verified", async () => {
    const { log, service } = await leading(ALONE)
    expect(service.requestAppend()).toBe(true)
    await log.markUnverified()
    expect(service.requestAppend()).toBe(false)
  })

  test('is the only one that waits for reports', async () => {
    expect((await leading({}, 'x')).service.requestAppend()).toBe(true)
  })
})

describe('questions', () => {
  test('an answer waits for the commit of earlier writes, unless it only describes the stream', async () => {
    const { have, ack, publish, ask } = await leading()
    await have('bc')
    await publish('x')
    const [shape, time] = [await ask('logShape'), await ask('timeAt', { offset: 0 })]
    expect(shape()).toBeUndefined()
    expect(time()).toEqual(ok(1_700_000_001_000))
    await ack('bc')
    expect(shape()).toMatchObject(ok({ firstIndex: 0, endIndex: 1 }))
  })

  test('a question of a later version is refused', async () => {
    const text = "the stream's leader runs a version that does not know the request"
    expect((await (await leading(ALONE)).ask('future'))()).toEqual(fail({ kind: 'unavailable', text }))
  })

  test('a truncation counts each message once, and later offsets start behind it before it is committed', async () => {
    const { have, ack, ask } = await leading({}, 'vwxyz')
    const answers = []
    for (const offset of [2, 2, 1]) answers.push(await ask('truncate', { offset }))
    for (const spec of [
      { kind: 'first' },
      { kind: 'last' },
      { kind: 'offset', offset: 3 },
      { kind: 'offset', offset: 9 },
    ]) {
      answers.push(await ask('resolve', { spec }))
    }
    answers.push(await ask('resolve', { spec: { kind: 'timestamp', timeMs: 0 } }), await ask('truncate', { offset: 9 }))
    await have('bc')
    await ack('bc')
    expect(answers.map((answer) => answer().value)).toEqual([2, 0, 0, 2, 4, 3, 5, 2, 3])
  })

  test('a fetch without messages is answered after 5 s', async () => {
    const { node, ask, tick } = await leading(ALONE)
    const fetched = await ask('fetch', { offset: 0 })
    tick(node.time.nowMs() + 5000)
    expect(fetched()).toEqual(ok({ index: 0, endOffset: 0, chunkOffset: -1 }))
  })

  test('statistics add up the usage of the connected nodes', async () => {
    const { service, coordinator, send, ask } = await leading(ALONE, 'xyz')
    await send('d', { kind: 'toCoordinator' })
    await send('bcd', { kind: 'usage', consumers: 2, readers: 1, delivered: 5, acknowledged: 3 })
    await send('c', { kind: 'usage', consumers: 1, readers: 0, delivered: 1, acknowledged: 1 })
    service.laneChanged('d', false)
    await ask('truncate', { offset: 1 })
    const { value } = (await ask('statistics'))()
    expect(value).toMatchObject({ messagesReady: 2, consumers: 3, delivered: 16, acknowledged: 10 })
    expect(value.stream.readers).toEqual({ b: 1 })
    expect(coordinator.disconnected.mock.calls).toEqual([['d']])
  })

  test('the status has the times of the first and last message, and each replica', async () => {
    const { node, have, ack, publish, ask, settle } = await leading(WITHOUT_C, 'x')
    node.time.advance(500)
    await publish('y')
    await have('b')
    await ack('b')
    const status = await ask('status')
    for (const { node: to, answer } of node.network.questions) answer(to === 'c' ? fail({}) : ok({ segments: 1 }))
    await settle()
    expect(status().value).toMatchObject({
      firstTimeMs: 1_700_000_001_000,
      lastTimeMs: 1_700_000_001_500,
      replicas: [
        { node: 'a', role: 'leader', isInSync: true, log: { segments: 1 } },
        { node: 'b', role: 'replica', isInSync: true, log: { segments: 1 } },
        { node: 'c', role: 'replica', isInSync: false, log: undefined },
      ],
    })
  })
})
