import { crc32 } from 'node:zlib'
import { forgottenPageOf, withForgotten } from '@warren/broker'
import { ChunkBuilder, chunkDeliveredBytes, chunkEndOffset, chunkFirstOffset } from '@warren/codec'
import { expect, test } from 'vitest'
import { StreamCluster } from '../../../streams/test-support/stream-cluster.ts'
import { StreamCopy } from './stream-copy.ts'

/** RabbitMQ's stream: chunks of messages that are named after their offsets, with gaps between the chunks. */
class FakeSource {
  stored: Buffer[] = []

  add(firstOffset: number, count: number): void {
    const builder = new ChunkBuilder()
    for (let i = 0; i < count; i += 1) {
      const message = Buffer.from(`m${firstOffset + i}`)
      builder.addMessage(message, 0, message.length)
    }
    const chunk = builder.seal({ epoch: 1, firstIndex: 0, firstOffset, timeMs: 0 }, crc32)
    this.stored.push(chunk.subarray(0, chunkDeliveredBytes(chunk)))
  }

  bounds = async () => ({ first: chunkFirstOffset(this.stored[0]), lastChunk: chunkFirstOffset(this.stored.at(-1)) })
  end = async () => chunkEndOffset(this.stored.at(-1))

  async *chunks(_stream: string, from: number, end: number) {
    if (from < end) yield* this.stored.filter((chunk) => chunkEndOffset(chunk) > from && chunkFirstOffset(chunk) < end)
  }
}

async function start() {
  const cluster = await StreamCluster.open('ab')
  const source = new FakeSource()
  source.add(10, 3)
  source.add(20, 2)
  source.add(30, 3)
  /** One round on node b. Returns the offsets that Warren has stored, and the names that are still pending. */
  const round = async (offsets: Record<string, number> = {}, isCopying = true) => {
    const stored = new Map(Object.entries(offsets))
    const run = async () => {
      const copy = await StreamCopy.open(source, cluster.stream('b'))
      if (isCopying) await copy.copy(Number.POSITIVE_INFINITY, undefined)
      await copy.translate(stored)
      return (await StreamCopy.open(source, cluster.stream('b'))).pendingOffsets(stored)
    }
    let isOver = false
    const running = run().finally(() => {
      isOver = true
    })
    running.catch(() => {})
    while (!isOver) await cluster.queues.quiet()
    const pending = await running
    const tracking = await cluster.ask((done) => cluster.stream('a').tracking(done))
    return { ...Object.fromEntries(Array.from(tracking.offsets, ([name, value]) => [name, Number(value)])), pending }
  }
  const track = (entry) => cluster.ask((done) => cluster.stream('a').track([entry], done))
  return { cluster, source, round, track }
}

test('offsets are translated across gaps, from either end, and wait for the copy (COPY-2)', async () => {
  const { source, round } = await start()
  const offsets = { first: 10, middle: 21, inGap: 25, last: 32, beyond: 99, before: 3 }
  expect(await round(offsets)).toEqual({ first: 0, middle: 4, inGap: 4, last: 7, beyond: 7, pending: [] })
  source.add(40, 2)
  expect(await round({ first: 12, middle: 31, last: 40 }, false)).toMatchObject({
    first: 2,
    middle: 6,
    pending: ['last'],
  })
  expect(await round({ last: 40 })).toMatchObject({ last: 8, pending: [] })
})

test('a copy that has lost its progress stores no message twice (COPY-1)', async () => {
  const { cluster, source, round, track } = await start()
  await round()
  await track({ kind: 'state', name: 'warren-migration', value: undefined })
  source.add(40, 1)
  expect(await round({ c: 40 })).toEqual({ c: 8, pending: [] })
  expect(cluster.stream('a').committed.endOffset).toBe(9)
})

test('a translated offset does not pass a message that was published on Warren (COPY-3)', async () => {
  const { cluster, source, round } = await start()
  await round()
  await cluster.publish('a', 'direct')
  source.add(40, 2)
  expect(await round({ c: 41 })).toEqual({ c: 7, pending: [] })
})

test('the offset of a consumer that has moved is kept (COPY-4)', async () => {
  const { round, track } = await start()
  await round({ c: 10 })
  await track({ kind: 'offset', name: 'c', value: 6n })
  expect(await round({ c: 12 })).toEqual({ c: 6, pending: [] })
})

test('an offset that retention has passed on RabbitMQ is not guessed', async () => {
  const { source, round } = await start()
  await round()
  source.stored.splice(0, 2)
  expect(await round({ c: 11 })).toEqual({ pending: [] })
})

test('a stream that was declared again on RabbitMQ is reported', async () => {
  const { source, round } = await start()
  await round()
  source.stored = []
  source.add(0, 1)
  await expect(round()).rejects.toThrow('shorter than its copy')
})

test.each(['refused', 'lost'])(
  'a chunk that is %s in the middle of a batch is copied by the next round',
  async (how) => {
    const { cluster, source, round } = await start()
    const stream = cluster.stream('b')
    const { append, confirm } = stream
    // The second chunk is not stored. Only a confirm that is requested in the same turn reports that.
    let hasFailed = false
    stream.append = (...entry) => {
      if (!entry[1].subarray(entry[2], entry[3]).includes('m2')) return append.apply(stream, entry)
      hasFailed = true
      queueMicrotask(() => {
        hasFailed = false
      })
      return how === 'lost'
    }
    stream.confirm = (tracker, seqNo) =>
      hasFailed ? tracker.partFailed(seqNo, { cause: 'leaderUnreachable' }) : confirm.call(stream, tracker, seqNo)
    await expect(round()).rejects.toThrow('the stream on Warren')
    Object.assign(stream, { append, confirm })
    expect(await round({ c: chunkEndOffset(source.stored[2]) - 1 })).toEqual({ c: 7, pending: [] })
    expect(cluster.stream('a').committed.endOffset).toBe(8)
  },
)

test('an offset that Warren has dropped meanwhile is translated again', async () => {
  const { round, track } = await start()
  await round({ reader: 10 })
  await track({ kind: 'offset', name: 'reader', value: undefined })
  await track({ kind: 'state', name: forgottenPageOf('reader'), value: withForgotten(undefined, ['reader']) })

  expect(await round({ reader: 21 })).toEqual({ reader: 4, pending: [] })
})
