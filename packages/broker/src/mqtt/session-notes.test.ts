import { expect, test, vi } from 'vitest'
import { QueueCluster } from '../../test-support/queue-cluster.ts'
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
  const written = { kind: 'written', missing: [] }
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
  expect(await ask({ kind: 'write', sequence: 1, changes })).toEqual({ kind: 'written', missing: [c + 9] })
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
