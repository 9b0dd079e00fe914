/** `StreamHandle` in its directory. Unless a test says otherwise, it plays the leader on node b. */
import { ByteWriter, encodeContent } from '@warren/codec'
import { fail, ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { ALONE, directoryNode, ELSEWHERE, FOLLOWING, OPEN } from '../test-support/directory-node.ts'
import { chunkOf, simpleEntry } from '../test-support/stream-fakes.ts'

const NOT_FOUND = fail({ kind: 'notFound' })
const newTracker = () => ({ partDone: vi.fn(), partFailed: vi.fn() })
const newListener = () => ({
  readable: vi.fn(),
  deleted: vi.fn(),
  connected: vi.fn(),
  disconnected: vi.fn(),
  received: vi.fn(),
})

function message() {
  const writer = new ByteWriter()
  encodeContent({ exchange: '', routingKey: '', properties: {}, body: Buffer.from('body') }, writer)
  return { source: writer.toBuffer(), contentStart: 0, contentEnd: writer.length }
}

async function setUp(placement: object = ELSEWHERE) {
  const node = await directoryNode(placement)
  const last = (kind: string) => node.sent.findLast((sent) => sent.kind === kind)
  return {
    ...node,
    last,
    handle: node.stream(),
    done: vi.fn(),
    listener: newListener(),
    reply: (result: object, bytes?: Buffer) =>
      node.receive({ kind: 'reply', id: last('askLeader').id, result }, { bytes }),
    closeLane(): void {
      node.closedLanes.add('b')
      node.directory.laneChanged('b')
    },
  }
}

describe('a deleted stream', () => {
  test('confirms publishes, as a deleted queue does', async () => {
    const { handle, place } = await setUp()
    const tracker = newTracker()
    place(undefined)

    handle.publish(message(), tracker, 4)
    handle.publishAs('p', 1, message(), tracker)

    expect(handle.takesPublishes).toBe(true)
    expect(tracker.partDone.mock.calls).toEqual([[4], [0]])
  })

  test.each([
    ['track', [[]]],
    ['tracked', ['offset', 'g']],
    ['tracking', []],
    ['timeAt', [0]],
    ['declared', []],
  ])('fails `%s` as not found', async (method, parameters) => {
    const { handle, place, settle, done } = await setUp()
    place(undefined)
    handle[method](...parameters, done)
    await settle()
    expect(done.mock.calls).toEqual([[NOT_FOUND]])
  })

  test('ends each reader once, also one that is opened later', async () => {
    const { handle, place, settle, listener } = await setUp()
    handle.openReader(0, listener)
    place(undefined)
    expect(listener.deleted).toHaveBeenCalledOnce()

    handle.openReader(0, listener)
    await settle()
    expect(listener.deleted).toHaveBeenCalledTimes(2)
  })
})

test.each([
  [ok({ kind: 'queueDeleted', changed: true }), ok(0)],
  [NOT_FOUND, NOT_FOUND],
])('a deletion with the outcome %j returns %j', async (outcome, result) => {
  const { handle, proposals, done } = await setUp()
  handle.delete({}, done)
  proposals[0].done(outcome)
  expect(done).toHaveBeenCalledWith(result)
})

test.each(['get', 'consume'])('the queue operation `%s` is refused', async (method) => {
  const { handle, done } = await setUp()
  handle[method]({}, done)
  expect(done.mock.calls).toMatchObject([[fail({ kind: 'unavailable' })]])
})

describe('a publish', () => {
  test('fails while the node refuses confirms', async () => {
    const { handle, dispatcher } = await setUp()
    const tracker = newTracker()
    dispatcher.refusesConfirms = true
    handle.publishAs('p', 1, message(), tracker)
    expect(tracker.partFailed).toHaveBeenCalledOnce()
  })

  test('fails after 15 s without a leader, and so does a question (PRODUCER-2)', async () => {
    const { handle, publish, closeLane, tick, answers, done } = await setUp()
    await publish('x')
    handle.status(done)
    closeLane()

    await tick(15_000)

    expect(answers).toEqual(['nack'])
    expect(done).toHaveBeenCalledWith(fail({ kind: 'leaderDown' }))
  })

  test.each([{ from: 'c' }, { epoch: 1 }])('is not confirmed by an answer with %j', async (origin) => {
    const { publish, receive, answers } = await setUp()
    await publish('x')
    receive({ kind: 'committed', incarnation: 5, sequence: 1 }, origin)
    expect(answers).toEqual([])
  })

  test.each([
    ['askLeader', (handle) => handle.status(() => {})],
    ['toCoordinator', (handle) => handle.linkCoordinator(newListener()).send({})],
  ])('is not overtaken by `%s`', async (kind, send) => {
    const { handle, sent } = await setUp()
    handle.append('', simpleEntry('x'), 0, 5, 0, -1, -1)
    send(handle)
    expect(sent).toMatchObject([{ kind: 'batch' }, { kind }])
    expect(handle.shutGate).toBeUndefined()
  })
})

test('a flush waits for every announced commit', async () => {
  const { handle, done } = await setUp()
  const [endFirst, endSecond] = [handle.announceCommit(), handle.announceCommit()]
  handle.flush(done)
  endFirst()
  endFirst()
  expect(done).not.toHaveBeenCalled()

  endSecond()
  expect(done).toHaveBeenCalledWith(ok(undefined))
})

describe('the leader', () => {
  test('receives each change of the consumers and readers', async () => {
    const { handle, sent, listener } = await setUp()
    const unlist = handle.addConsumer(() => ({}))
    const reader = handle.openReader(0, listener)
    for (const _ of ['first', 'repeated']) {
      unlist()
      reader.close()
    }
    expect(sent).toMatchObject([
      { consumers: 1, readers: 0 },
      { consumers: 1, readers: 1 },
      { consumers: 0, readers: 1 },
      { consumers: 0, readers: 0 },
    ])
  })

  test('receives the deliveries and acknowledgements since the last report', async () => {
    const { handle, sent, tick } = await setUp()
    for (const acknowledged of [1, 3]) {
      Object.assign(handle.counts, { delivered: 5, acknowledged })
      await tick()
    }
    expect(sent).toMatchObject([
      { delivered: 5, acknowledged: 1 },
      { delivered: 0, acknowledged: 2 },
    ])
  })

  test('receives the unanswered batches and the usage again when it asks for a reconnection', async () => {
    const { handle, publish, sent, receive, listener } = await setUp()
    handle.openReader(0, listener)
    await publish('x')
    sent.length = 0

    receive({ kind: 'reconnect' })

    expect(sent).toMatchObject([
      { kind: 'batch', sequence: 1 },
      { kind: 'usage', readers: 1 },
    ])
  })
})

test('the list of consumers has each local consumer once, and does not wait for a stopped node', async () => {
  const { handle, metadata, settle, done } = await setUp()
  metadata.members = () => [
    { id: 'a', running: true },
    { id: 'c', running: false },
  ]
  const facts = {
    consumerTag: 't',
    channelName: 'c',
    connectionId: '1',
    user: 'u',
    priority: 0,
    prefetch: 1,
    arguments: [],
  }
  handle.addConsumer(() => facts)

  handle.consumers(done)
  await settle()

  expect(done.mock.calls).toMatchObject([[ok([{ consumerTag: 't' }])]])
})

describe('a link to the coordinator', () => {
  test('is disconnected with the lane', async () => {
    const { handle, listener, closeLane } = await setUp()
    const link = handle.linkCoordinator(listener)
    closeLane()
    expect(link.isConnected).toBe(false)
    expect(listener.disconnected).toHaveBeenCalledOnce()
  })

  test('sends nothing once it is closed', async () => {
    const { handle, listener, sent } = await setUp()
    const link = handle.linkCoordinator(listener)
    link.close()
    link.send({})
    expect(link.isConnected).toBe(false)
    expect(sent).toEqual([])
  })

  test.each([
    [{ incarnation: 5, returns: 0 }, undefined],
    [{ incarnation: 4, returns: 2 }, undefined],
    [
      { incarnation: 5, returns: 2 },
      { incarnation: 5, returns: 2 },
    ],
  ])('of the member %j names the sender %j (GROUP-7)', async (member, sender) => {
    const { handle, listener, metadata, last } = await setUp()
    metadata.member = () => member
    handle.linkCoordinator(listener).send({})
    expect(last('toCoordinator').sender).toEqual(sender)
  })
})

describe('a reader', () => {
  test('uses a replica in the sync set once its log is open', async () => {
    const { handle, receive, settle } = await setUp(FOLLOWING)
    expect(handle.readableReplica()).toBeUndefined()
    receive(OPEN)
    await settle()
    expect(handle.readableReplica()).toBeDefined()
  })

  test('changes to a replica outside the sync set when the leader becomes unreachable', async () => {
    const { handle, receive, settle, closeLane, listener } = await setUp({ ...FOLLOWING, syncSet: ['b', 'c'] })
    receive(OPEN)
    await settle()
    handle.openReader(0, listener).read()
    expect(handle.readableReplica()).toBeUndefined()

    closeLane()
    await settle()
    expect(handle.readableReplica()).toBeDefined()
    expect(listener.readable).toHaveBeenCalledOnce()
  })

  test("keeps the highest commit point of the leader's answers", async () => {
    const { handle, listener, reply } = await setUp()
    const reader = handle.openReader(0, listener)
    for (const index of [5, 3]) {
      reader.read()
      reply(ok({ index }))
    }
    expect(handle.committed).toEqual({ index: 5 })
  })

  test('is woken by the next tick after a failed fetch', async () => {
    const { handle, listener, reply, tick } = await setUp()
    handle.openReader(0, listener).read()
    reply(fail({ kind: 'timeout' }))
    await tick()
    expect(listener.readable).toHaveBeenCalledOnce()
  })

  test('drops its fetched chunks when the application stops', async () => {
    const { handle, listener, reply } = await setUp()
    const reader = handle.openReader(0, listener)
    reader.read()
    reply(ok({ index: 1 }), chunkOf(0, ['x']))

    handle.stop()

    expect(reader.read()).toBeUndefined()
  })
})

test('an offset that is stored at the leader can be read back', async () => {
  const { handle, settle, done } = await setUp(ALONE)
  handle.track([{ kind: 'offset', name: 'g', value: 4n }])
  handle.tracked('offset', 'g', done)
  await settle()
  expect(done).toHaveBeenCalledWith(ok(4n))
})
