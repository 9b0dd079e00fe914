/** The streams of node a, with real logs. The test plays the metadata and the other nodes. */

import { fail, ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { ALONE, ELSEWHERE, FOLLOWING, OPEN, SHAPE, directoryNode as setUp } from '../test-support/directory-node.ts'
import { chunkOf, streamRecord, textsOf } from '../test-support/stream-fakes.ts'

const unavailable = (text: string) => fail({ kind: 'unavailable', text })

describe('handles', () => {
  test.each([
    ['deleted on request', ({ place }) => place(undefined), 'ack'],
    ['lost with its nodes', ({ place }) => place(undefined, { reason: 'memberRemoved' }), 'nack'],
    ['deleted with its vhost', ({ place }) => place(undefined, { kind: 'vhostDeleted' }), 'ack'],
    [
      'missing from a snapshot',
      ({ metadata, directory }) => {
        metadata.record = undefined
        directory.reconcile()
      },
      'nack',
    ],
  ])(
    'a pending publish to a stream that is %s is answered, and listeners are called once',
    async (_, event, answer) => {
      const node = await setUp(ELSEWHERE)
      const deleted = vi.fn()
      node.directory.onDeleted(deleted)
      await node.publish('x')
      event(node)
      node.directory.reconcile()
      expect([node.answers, deleted.mock.calls.length, node.stream().isDeleted]).toEqual([[answer], 1, true])
    },
  )

  test('a stopping node fails pending and later publishes, and releases its streams', async () => {
    const { directory, stream, publish, answers } = await setUp(ALONE)
    void publish('x')
    const [handle, { leader }] = [stream(), directory.leaderService(7)]
    directory.close()
    expect(stream()).not.toBe(handle)
    expect([answers, stream().takesPublishes, leader.replica.isCurrent, directory.sizes()]).toEqual([
      ['nack'],
      false,
      false,
      [],
    ])
  })

  test('a question to another node times out, and fails when its lane closes but not when it opens', async () => {
    const { directory, stream, metadata, closedLanes, tick, settle } = await setUp(ELSEWHERE)
    metadata.members = () => [{ id: 'b', running: true }]
    const done = vi.fn()
    stream().consumers(done)
    directory.laneChanged('b')
    await tick(4999)
    expect(done).not.toHaveBeenCalled()
    await tick(1)
    expect(done).toHaveBeenCalledOnce()
    stream().consumers(done)
    closedLanes.add('b')
    directory.laneChanged('b')
    await settle()
    expect(done.mock.calls).toEqual([[ok([])], [ok([])]])
  })
})

describe('reports', () => {
  test.each([ALONE, FOLLOWING])('a leader and a replica report their size: %j', async (placement) => {
    const { directory, crc32 } = await setUp(placement)
    expect([directory.sizes().length, directory.crc32]).toEqual([1, crc32])
  })

  test('the caches and tracked names of the logs are charged until the node stops', async () => {
    const { directory, store, account, tick, place, settle } = await setUp(undefined)
    const openLog = vi.spyOn(store, 'openLog')
    place({})
    await settle()
    const { vhost } = streamRecord({})
    const charged = () => [account.bytesOf('cache'), account.ofVhost(vhost).bytesOf('deduplication')]
    Object.defineProperty(store, 'cacheBytes', { value: 30 })
    Object.defineProperty(await openLog.mock.results[0].value, 'trackedBytes', { value: 20 })
    await tick()
    await tick()
    expect(charged()).toEqual([30, 20])
    directory.close()
    expect(charged()).toEqual([0, 0])
  })
})

describe('a log that the node no longer needs', () => {
  async function withLog() {
    const node = await setUp(ALONE)
    for (const text of 'xy') await node.publish(text)
    return node
  }

  test.each([
    ['its stream is deleted', undefined, false],
    ['its replica is removed', ELSEWHERE, false],
    ['its replica is parted', { ...ELSEWHERE, parted: ['a'] }, true],
  ])('is removed unless it may be the last copy: %s', async (_, placement, isKept) => {
    const { place, settle, hasLog, ask } = await withLog()
    place(placement)
    await settle()
    const summary = await ask({ kind: 'logSummary' })
    expect([hasLog(), summary.error.text]).toEqual([
      isKept,
      isKept ? 'the stream has changed' : 'the node cannot answer the question',
    ])
  })

  test.each([
    ['the node is announced', undefined, ({ leadership }, isReady) => (leadership.isAnnounced = isReady)],
    ['the metadata is current', undefined, ({ metadata }, isReady) => (metadata.appliedIndex = isReady ? 10 : 6)],
    ['the leader is reachable', ELSEWHERE, ({ closedLanes }, isReady) => closedLanes[isReady ? 'delete' : 'add']('b')],
  ])('stays until %s', async (_, placement, setReady) => {
    const node = await withLog()
    setReady(node, false)
    node.place(placement)
    await node.tick()
    expect(node.hasLog()).toBe(true)
    setReady(node, true)
    await node.tick()
    expect(node.hasLog()).toBe(false)
  })

  test('stays, and can be removed later, if the node gets the replica back first', async () => {
    const { diverged, directory, place, settle, hasLog, sent } = await withLog()
    diverged.has = () => true
    place(ELSEWHERE)
    place({ ...ALONE, epoch: 3 })
    await settle()
    expect([hasLog(), sent, directory.sizes().length]).toEqual([true, [], 1])
    place(undefined)
    await settle()
    expect(hasLog()).toBe(false)
  })

  test("is compared with the leader's and saved first if it is diverged, with a retry after 30 s (DIVERGED-2)", async () => {
    const { diverged, place, tick, hasLog, sent, receive, log } = await withLog()
    diverged.has = () => true
    const reply = (result) => receive({ kind: 'reply', id: sent.pop().id, result }, { epoch: 0 })
    place(ELSEWHERE)
    await tick()
    reply(fail({ kind: 'timeout' }))
    await tick()
    await tick(29_999)
    expect([hasLog(), sent, log.error.mock.lastCall[1].reason]).toEqual([true, [], expect.stringContaining('timeout')])
    await tick(1)
    reply(ok(SHAPE))
    await tick()
    expect([hasLog(), textsOf((await diverged.read(diverged.files()[0])).chunks)]).toEqual([false, ['x', 'y']])
  })

  test('stays if the node gets the replica back while it is being compared', async () => {
    const { diverged, place, tick, hasLog, sent, receive } = await withLog()
    diverged.has = () => true
    place(ELSEWHERE)
    await tick()
    place({ ...ELSEWHERE, parted: ['a'] })
    receive({ kind: 'reply', id: sent.pop().id, result: ok(SHAPE) }, { epoch: 0 })
    await tick()
    expect([hasLog(), diverged.files().length]).toEqual([true, 1])
  })

  test('is not created for a queue', async () => {
    const { directory, hasLog } = await setUp({ ...ALONE, settings: { type: 'classic' } })
    expect([directory.sizes(), hasLog()]).toEqual([[], false])
  })

  test('is not created for a stream on other nodes', async () => {
    const { place, ask, leadership } = await setUp(undefined)
    leadership.isAnnounced = false
    place(ELSEWHERE)
    for (const kind of ['logSummary', 'intactChunks']) {
      expect(await ask({ kind })).toEqual(unavailable('the node cannot answer the question'))
    }
  })
})

test.each([
  ['are republished', {}, true, ALONE, 0],
  ['stay without a permit', { salvage: { attach() {}, permitFor: () => undefined } }, true, ALONE, 1],
  ['stay until the node is announced', {}, false, ALONE, 1],
  ['stay while a queue has the name', {}, true, { ...ALONE, settings: { type: 'classic' } }, 1],
])('saved messages %s', async (_, options, isAnnounced, placement, files) => {
  const { diverged, directory, leadership, tick, log } = await setUp(placement, options)
  const get = vi.spyOn(directory, 'get')
  leadership.isAnnounced = isAnnounced
  await diverged.save({ uid: 3, vhost: '/', name: 's' }, undefined, chunkOf(0, ['x']))
  await tick()
  expect([diverged.files().length, get.mock.calls.length > 0, log.error.mock.calls]).toEqual([files, files === 0, []])
})

describe('messages of other nodes', () => {
  test.each([
    [{ kind: 'usage' }, { uid: 11 }, 'wait'],
    [{ kind: 'usage' }, { uid: 9 }, 'taken'],
    [{ kind: 'usage' }, { epoch: 3 }, 'wait'],
    [{ kind: 'reply' }, { uid: 11, epoch: 0 }, 'taken'],
    [{ ...OPEN, mirrorsChangedAt: 11 }, {}, 'wait'],
    [{ ...OPEN, mirrorsChangedAt: 10 }, {}, 'taken'],
    [{ kind: 5 }, {}, 'malformed'],
  ])('wait for the metadata that their sender has applied: %j to %j', async (body, address, outcome) => {
    expect((await setUp(FOLLOWING)).receive(body, address)).toBe(outcome)
  })

  test.each([
    [FOLLOWING, {}, ['have']],
    [FOLLOWING, { epoch: 1 }, []],
    [FOLLOWING, { from: 'c' }, []],
    [{ ...ELSEWHERE, parted: ['a'] }, {}, []],
  ])(
    'start replication only from the current leader to one of its replicas: %j, %j',
    async (placement, address, kinds) => {
      const { receive, settle, sent } = await setUp(placement)
      receive(OPEN, address)
      await settle()
      expect(sent.map(({ kind }) => kind)).toEqual(kinds)
    },
  )

  test('are stored by the leader only in their own epoch', async () => {
    const { directory, receive, settle, sent, ask } = await setUp(ALONE)
    for (const epoch of [1, 2]) {
      receive(
        { kind: 'batch', incarnation: 1, sequence: epoch, publisher: '' },
        { epoch, bytes: chunkOf(0, [`in ${epoch}`]) },
      )
    }
    await settle()
    const { endIndex } = directory.leaderService(7).leader.log
    expect([await ask({ kind: 'intactChunks', firstIndex: 0, endIndex }), textsOf(sent.at(-1).bytes)]).toEqual([
      ok(0),
      ['in 2'],
    ])
    expect(await ask({ kind: 'intactChunks', firstIndex: 0, endIndex: endIndex + 1 })).toEqual(ok(false))
  })

  test('a replica refuses unknown questions, and gives no chunks before it has a leader', async () => {
    const { ask } = await setUp(FOLLOWING)
    expect([await ask({ kind: 'future' }), await ask({ kind: 'intactChunks', firstIndex: 0, endIndex: 1 })]).toEqual([
      unavailable('the node cannot answer the question'),
      unavailable('the replica has not been compared with its leader yet'),
    ])
  })

  test.each([
    [FOLLOWING, true],
    [{ ...FOLLOWING, epoch: 3 }, false],
    [{ ...ELSEWHERE, parted: ['a'] }, false],
  ])(
    'a replica summarises its log only while it follows in that epoch: %j (STREAM-8)',
    async (placement, isAnswered) => {
      const { ask, place } = await setUp(FOLLOWING)
      const summary = await ask({ kind: 'logSummary' }, 2, () => place(placement))
      expect(summary).toMatchObject(isAnswered ? ok({ endIndex: 0 }) : unavailable('the stream has changed'))
    },
  )
})

describe('a message from a node whose state is not known yet', () => {
  test.each([
    [{ incarnation: 1, returns: 5, running: true }, 'wait'],
    [{ incarnation: 3, returns: 0, running: true }, 'taken'],
    [{ incarnation: 2, returns: 0, running: true }, 'wait'],
    [{ incarnation: 2, returns: 0, running: false, mayReturn: true }, 'wait'],
    [{ incarnation: 2, returns: 0, running: false, mayReturn: false }, 'taken'],
    [{ incarnation: 2, returns: 1, running: true }, 'taken'],
    [undefined, 'taken'],
  ])('after the first return of incarnation 2, with the member %j: %s (GROUP-7)', async (member, outcome) => {
    const { metadata, receive } = await setUp(ELSEWHERE)
    metadata.member = () => member
    expect(receive({ kind: 'toCoordinator', message: {}, sender: { incarnation: 2, returns: 1 } })).toBe(outcome)
  })

  test.each([
    ['batch', 3, 'taken'],
    ['batch', 4, 'wait'],
    ['committed', 4, 'taken'],
  ])(
    '%s of incarnation %i, after the removal of incarnation 3: %s (PRODUCER-4)',
    async (kind, incarnation, outcome) => {
      const { metadata, directory, receive } = await setUp(ELSEWHERE)
      metadata.member = () => undefined
      directory.onEvents([{ kind: 'memberRemoved', member: { id: 'b', incarnation: 3 } }])
      expect(receive({ kind, incarnation })).toBe(outcome)
    },
  )
})
