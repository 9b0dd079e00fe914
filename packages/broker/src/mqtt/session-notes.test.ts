import { expect, test } from 'vitest'
import { QueueCluster } from '../../test-support/queue-cluster.ts'
import { serveSessionNotes } from './session-notes.ts'

test('a delayed write does not undo a later one, and a repeated write is answered again (SESSION-2)', async () => {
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
  const write = (sequence, text) => ask({ kind: 'write', sequence, changes: [{ kind: 'incoming', packetId: 7, text }] })
  await ask({ kind: 'claim', generation: 0 })
  const written = { kind: 'written', missing: [] }
  expect([await write(2, 'new'), await write(2, 'new'), await write(1, 'old')]).toEqual([written, written, undefined])
  expect((await ask({ kind: 'claim', generation: 1 })).state.incoming).toEqual([[7, 'new']])
})
