import { expect, test, vi } from 'vitest'
import { ScriptedNode } from '../../test-support/scripted-node.ts'
import { jsonPayload } from '../protocol/request-type.ts'
import { BatchedRequest } from './batched-request.ts'

const ECHO = { name: 'echo', batchMax: 3, question: jsonPayload(Array.isArray) }

function batching() {
  const node = new ScriptedNode()
  const metadata = { ...node.watch.requests, current: { queueByUid: () => ({ state: 'down', leader: 'b' }) } }
  return {
    node,
    batched: new BatchedRequest({ metadata, timers: node.time }, ECHO, (question, done) => done(question)),
  }
}

test.each([
  [1, [3, 1]],
  [128 * 1024, [2, 2]],
])('four questions of %i bytes travel in batches of %j', (bytes, sizes) => {
  const { node, batched } = batching()
  for (let i = 0; i < 4; i += 1) batched.ask('b', 'x'.repeat(bytes), () => {})
  node.after(0)

  expect(node.pending(ECHO).map(({ question }) => question.length)).toEqual(sizes)
})

test('a batch gets one response with all answers', () => {
  expect(batching().node.receive(ECHO, [1, 2])).toEqual([[1, 2]])
})

test('a question about a queue that is down has no answer', () => {
  const { node, batched } = batching()
  const done = vi.fn()
  batched.askLeader({ uid: 1 }, done)
  node.after(0)

  expect(done).toHaveBeenCalledWith(undefined)
})
