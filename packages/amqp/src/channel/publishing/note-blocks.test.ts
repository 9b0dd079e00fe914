/** A crash keeps or loses whole blocks of the log, so a peer's publish must share one with the note of its number. */
import { expect, test, vi } from 'vitest'
import { openStalling } from '../../../test-support/stalling-cluster.ts'

const PERSISTENT = { properties: { deliveryMode: 2 } }

/** Node a publishes, c leads the queue, and b may be its mirror. */
async function open(facts: object) {
  const { cluster, client } = await openStalling(facts)
  const publisher = await client('a')
  const send = async (options: object) => {
    publisher.publish(1, 'q', 'body', options)
    await cluster.pass(100)
  }
  await cluster.pass(2_000)
  await send(PERSISTENT)
  return { cluster, send }
}

/** Lists the log's messages and notes, and the end of each block, in the order of the log. */
function watchBlocks(messageLog) {
  const entries: [sequence: number, kind: string][] = []
  for (const [method, kind] of [
    ['endMessage', 'message'],
    ['appendNote', 'note'],
  ]) {
    const original = messageLog[method].bind(messageLog)
    vi.spyOn(messageLog, method).mockImplementation((...given) => {
      const result = original(...given)
      entries.push([messageLog.appendedSequence, kind])
      return result
    })
  }
  const { onDurable } = messageLog
  messageLog.onDurable = (upTo: number) => {
    entries.push([upTo, 'end of block'])
    onDurable(upTo)
  }
  return () => entries.toSorted(([one], [other]) => one - other).map(([, kind]) => kind)
}

test.each([
  ['the leader of a queue without mirrors (REPLAY-5)', {}, 'c'],
  ['the leader of a mirrored queue', { mirrors: ['b'] }, 'c'],
  ['a mirror', { mirrors: ['b'] }, 'b'],
])('%s keeps both in one block although maintenance starts a write within the turn', async (_, facts, id) => {
  const { cluster, send } = await open(facts)
  const { messageLog, broker } = cluster.node(id)
  const blocks = watchBlocks(messageLog)
  vi.spyOn(broker.turn, 'handled').mockImplementation(() => messageLog.maintain())

  await send(PERSISTENT)

  expect(blocks()).toEqual(['message', 'note', 'end of block'])
})

test.each([
  ['the leader of a queue without mirrors', {}, 'c'],
  ['a mirror', { mirrors: ['b'] }, 'b'],
])('on %s, a batch of transient publishes ends with its turn', async (_, facts, id) => {
  const { cluster, send } = await open(facts)
  const { messageLog } = cluster.node(id)
  const [begin, end] = [vi.spyOn(messageLog, 'beginBatch'), vi.spyOn(messageLog, 'endBatch')]
  vi.spyOn(messageLog, 'flush').mockImplementation(() => {})

  await send({})

  expect(begin).toHaveBeenCalledOnce()
  expect(end).toHaveBeenCalledOnce()
})
