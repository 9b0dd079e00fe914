import { expect, test } from 'vitest'
import { simpleEntry } from '../../../streams/test-support/stream-fakes.ts'
import { definedNode, failure, queue, recordOf, succeeded } from '../../test-support/defined-node.ts'
import { dataSection, plainMessages, ScriptedStream, stopClocks } from '../../test-support/scripted-messages.ts'
import { runAction, runOnNode } from '../registry/run-action.ts'
import { findMessage } from './find-message.ts'
import { searchQueues } from './search-queues.ts'

/** The stream has the offsets 1 to 3. */
function setUp() {
  const place = definedNode({ queues: [queue('q', { 'x-queue-type': 'stream' })] })
  const stream = new ScriptedStream(place.app, plainMessages(3))
  const searchFrom = (cursor) => {
    const queues = [{ uid: recordOf(place, 'q').uid, ...cursor }]
    return runOnNode(place, searchQueues, place.node.id, { header: 'absent', queues, limit: 1 })
  }
  return { place, stream, searchFrom, clock: stopClocks() }
}

test('the search of a growing stream stops at the end that the stream had when the search began', async () => {
  const { place, stream, clock } = setUp()
  stream.onRead = () => {
    clock.elapsedMs += 1_000 // Each read uses up the time of a request to the leader.
    stream.addChunk(simpleEntry(dataSection('later')))
  }

  const { searched, skipped } = succeeded(await runAction(place, findMessage, { vhost: '/', header: 'absent' }))

  expect(searched).toMatchObject({ queues: 1, messages: 3 })
  expect(skipped.filter(({ reason }) => reason === 'limit')).toEqual([])
})

test('a cursor whose end is beyond that of the stream does not wait for further messages', async () => {
  const searched = succeeded(await setUp().searchFrom({ from: 2, end: 100 }))

  expect(searched).toMatchObject({ progress: [{ kind: 'done' }], scanned: 2 })
})

test.each([{ from: -1 }, { from: 1.5 }, { from: 1, end: -1 }, { from: 1, end: 2.5 }, { from: 1, end: '3' }])(
  'the cursor %j is refused',
  async (cursor) => {
    expect(await setUp().searchFrom(cursor)).toEqual(failure('invalid', 'queues.0'))
  },
)
