import { UNREACHABLE_MEMBER } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { QueueCluster } from '../../../broker/test-support/queue-cluster.ts'
import { serveSessionNotes } from './session-notes.ts'

async function open() {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('session', 'a')
  const { metadata, directory } = cluster.node('a')
  const notes = serveSessionNotes({ metadata, timers: cluster.time }, directory)
  async function ask(question) {
    let answer = 'waiting'
    notes.askLeader({ uid, owner: 'client', ...question }, (given) => {
      answer = given
    })
    await cluster.quiet()
    return answer
  }
  return { cluster, uid, directory, ask }
}

test('a delayed write does not undo a later one, and a repeated write is answered again (SESSION-2)', async () => {
  const { ask } = await open()
  const write = (sequence, text) => ask({ kind: 'write', sequence, changes: [{ kind: 'incoming', packetId: 7, text }] })
  await ask({ kind: 'claim', generation: 0 })
  const written = { kind: 'written', missing: [], lastIndex: expect.any(Number) }
  expect([await write(2, 'new'), await write(2, 'new'), await write(1, 'old')]).toEqual([written, written, undefined])
  expect((await ask({ kind: 'claim', generation: 1 })).state.incoming).toEqual([[7, 'new']])
})

test('only the owner writes, and a claim must name the generation that it replaces (SESSION-1)', async () => {
  const { ask } = await open()
  const claim = (owner, generation) => ask({ kind: 'claim', owner, generation })
  const claimed = { kind: 'claimed', state: { incoming: [], outgoing: [] } }
  const refused = { kind: 'otherOwner', generation: 1 }
  expect([await claim('first', 0), await claim('first', 0), await claim('second', 0)]).toEqual([
    claimed,
    claimed,
    refused,
  ])
  expect([await ask({ kind: 'write', sequence: 1, changes: [] }), await claim('second', 1)]).toEqual([refused, claimed])
})

test('an outgoing id is recorded only for a queued message, and ids are resumed in queue order (SESSION-4)', async () => {
  const { cluster, uid, ask } = await open()
  const queue = cluster.handle('a', uid)
  for (const text of ['a', 'b', 'c']) cluster.publish('a', [queue], text)
  const [a, b, c] = [await cluster.take(queue), await cluster.take(queue), await cluster.take(queue)].map(
    ({ index }) => index,
  )
  await ask({ kind: 'claim', generation: 0 })
  const sent = [c, b, a, c + 9, 0].map((index, i) => ({ kind: 'sent', packetId: i + 1, index }))
  const changes = [...sent, { kind: 'received', index: b }]
  expect(await ask({ kind: 'write', sequence: 1, changes })).toEqual({
    kind: 'written',
    missing: [c + 9],
    lastIndex: c,
  })
  expect((await ask({ kind: 'claim', generation: 1 })).state.outgoing).toEqual([
    [5, 0],
    [3, a],
    [2, 0],
    [1, c],
  ])
})

test.each([
  ['is not safe', 'noteSafely', (_queue, _note, done) => done(false)],
  ['is on another node', 'localQueue', () => undefined],
])('a claim has no answer if the queue %s (SESSION-3)', async (_, method, replacement) => {
  const { directory, ask } = await open()
  vi.spyOn(directory, method).mockImplementation(replacement)
  expect(await ask({ kind: 'claim', generation: 0 })).toBeUndefined()
})

test('a claim has no answer while the queue has too few replicas in sync', async () => {
  const { cluster, uid, directory, ask } = await open()
  const record = { ...cluster.record('a', uid), settings: { type: 'classic', mirroring: { minInSync: 2 } } }
  vi.spyOn(directory, 'localQueue').mockReturnValue({ record })
  expect(await ask({ kind: 'claim', generation: 0 })).toBeUndefined()
})

describe('after a possible split (SESSION-5)', () => {
  async function openExchanges() {
    const opened = await open()
    const { cluster, uid, ask } = opened
    const queue = cluster.handle('a', uid)
    cluster.publish('a', [queue], 'message')
    const { index } = await cluster.take(queue)
    await ask({ kind: 'claim', generation: 0 })
    const changes = [
      { kind: 'sent', packetId: 1, index },
      { kind: 'incoming', packetId: 2, text: 'routed' },
    ]
    await ask({ kind: 'write', sequence: 1, changes })
    const metadata = cluster.node('a').metadata.current
    const split = (value) =>
      vi
        .spyOn(metadata, 'parameter')
        .mockImplementation(({ component }) => (component === UNREACHABLE_MEMBER ? { value } : undefined))
    const claim = async (generation) => (await ask({ kind: 'claim', owner: `client-${generation}`, generation }))?.state
    return {
      ...opened,
      changes,
      metadata,
      split,
      claim,
      recorded: { incoming: [[2, 'routed']], outgoing: [[1, index]] },
    }
  }
  const ENDED = { incoming: [], outgoing: [[1, 0]], hasUnknownIds: true }

  test('the next claim ends all exchanges, and claims report unknown ids until an owner has recorded them', async () => {
    const { ask, changes, split, claim, recorded } = await openExchanges()
    split('0')
    expect([await claim(1), await claim(2)]).toEqual([ENDED, ENDED])
    await ask({ kind: 'write', owner: 'client-2', sequence: 1, changes: [...changes, { kind: 'idsKnown' }] })
    expect(await claim(3)).toEqual(recorded)
  })

  test('every claim ends them while the other side may be serving', async () => {
    const { ask, changes, metadata, split, claim } = await openExchanges()
    vi.spyOn(metadata, 'allMembers').mockReturnValue([{ id: 'b', incarnation: 1, running: false }])
    split('1')
    await claim(1)
    await ask({ kind: 'write', owner: 'client-1', sequence: 1, changes: [...changes, { kind: 'idsKnown' }] })
    expect(await claim(2)).toEqual(ENDED)
  })

  test('a delayed copy of the claim leaves the exchanges of its connection open', async () => {
    const { ask, split, recorded } = await openExchanges()
    split('0')
    expect((await ask({ kind: 'claim', generation: 0 })).state).toEqual(recorded)
  })

  test('a claim that waited while the split began has no answer', async () => {
    const { directory, split, claim } = await openExchanges()
    vi.spyOn(directory, 'noteSafely').mockImplementationOnce((_queue, _note, done) => {
      split('0')
      done(true)
    })
    expect([await claim(1), await claim(1)]).toEqual([undefined, ENDED])
  })

  test('a claim that waited until a member became unreachable is repeated, although no split is recorded yet', async () => {
    const { cluster, directory, claim } = await openExchanges()
    vi.spyOn(directory, 'noteSafely').mockImplementationOnce((_queue, _note, done) => {
      vi.spyOn(cluster.node('a').metadata, 'suspectsSplit', 'get').mockReturnValue(true)
      done(true)
    })
    expect([await claim(1), await claim(1)]).toEqual([undefined, ENDED])
  })

  test('a session that is created afterwards has no unknown ids', async () => {
    const { cluster, ask } = await open()
    vi.spyOn(cluster.node('a').metadata.current, 'parameter').mockReturnValue({ value: '0' })
    await ask({ kind: 'claim', generation: 0 })
    expect((await ask({ kind: 'claim', owner: 'next', generation: 1 })).state).toEqual({ incoming: [], outgoing: [] })
  })
})

test.each([
  [true, { incoming: [[7, 'id']], outgoing: [] }],
  [false, { incoming: [], outgoing: [], hasUnknownIds: true }],
])(
  'a claim keeps open exchanges only if the other members confirm their lineage: %s (SESSION-6)',
  async (isConfirmed, state) => {
    const { cluster, ask } = await open()
    await ask({ kind: 'claim', generation: 0 })
    await ask({ kind: 'write', sequence: 1, changes: [{ kind: 'incoming', packetId: 7, text: 'id' }] })
    const { metadata } = cluster.node('a')
    vi.spyOn(metadata, 'confirmLineage').mockImplementation((_nodes, done) => done(isConfirmed))

    expect(await ask({ kind: 'claim', owner: 'next', generation: 1 })).toEqual({ kind: 'claimed', state })
  },
)
