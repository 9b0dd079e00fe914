import { ByteWriter, chunkEntries, chunkTracking, contentBodyBytes, encodeContent, plainToTable } from '@warren/codec'
import { fail, MessageRef, NO_TTL, ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { fakeNode, idsOf, simpleEntry, streamRecord, subBatch, textsOf } from '../../test-support/stream-fakes.ts'
import { ProducerPool } from './producer-pool.ts'
import { StreamProducer } from './stream-producer.ts'

const MIB = 1024 * 1024
/** A batch of one entry has a header and a trailer, and counts with 256 bytes more. */
const BATCH_EXTRA_BYTES = 48 + 16 + 256
const OFFSET = [{ kind: 'offset', name: 'g', value: 1n }]

function messageOf(headers = {}): MessageRef {
  const writer = new ByteWriter()
  const properties = { headers: plainToTable(headers) }
  encodeContent({ exchange: '', routingKey: '', properties, body: Buffer.from('body') }, writer)
  const content = writer.toBuffer()
  const message = new MessageRef()
  message.begin(content, 0, content.length, true, contentBodyBytes(content, 0), 0, NO_TTL)
  return message
}

function setUp(
  node = { ...fakeNode(), lengthLimits: { isOn: false, takes: () => false } },
  pool = new ProducerPool(node),
) {
  const sent = []
  const link = { record: streamRecord(), isConnected: true, send: (batch, chunk) => sent.push({ ...batch, chunk }) }
  const producer = new StreamProducer(node, link, pool)
  const answers = []
  const tracker = { partDone: (seqNo) => answers.push(`ack ${seqNo}`), partFailed: (n) => answers.push(`nack ${n}`) }
  return {
    node,
    pool,
    link,
    producer,
    sent,
    answers,
    confirm: (seqNo: number, isCumulative = false) => producer.confirm(tracker, seqNo, isCumulative),
    track: (entries = OFFSET) => producer.track(entries, (result) => answers.push(result), 'guest'),
    append(content: string | Buffer, publisher = '', id: number | bigint = 0): boolean {
      const source = Buffer.concat([idsOf(id), typeof content === 'string' ? simpleEntry(content) : content])
      return producer.append(publisher, source, 8, source.length, 0, -1, -1)
    },
    /** Ends the turn, and returns the texts of each batch since the last call. */
    batches(): string[] {
      node.network.endTurn()
      return sent.splice(0).map(({ chunk }) => textsOf(chunk).join(' '))
    },
  }
}

/** Sends a batch that counts with this many bytes. */
function sendCounting({ append, producer }, bytes: number): void {
  append(Buffer.alloc(bytes - BATCH_EXTRA_BYTES))
  producer.seal()
}

describe('batches (PRODUCER-3)', () => {
  test('hold the entries of one publisher, or one sub-batch, or tracking entries', () => {
    const { node, append, track, sent } = setUp()
    append('a')
    append('b')
    append(subBatch(['c', 'd']))
    append('e')
    append('f', 'p', 1)
    append('g', 'q', 2)
    track()
    node.network.endTurn()
    const batches = sent.map(({ sequence, publisher, ids, chunk, user }) => [
      sequence,
      publisher,
      ids,
      textsOf(chunk),
      chunkTracking(chunk),
      user,
    ])
    expect(batches).toEqual([
      [1, '', '', ['a', 'b'], [], undefined],
      [2, '', '', ['[2]'], [], undefined],
      [3, '', '', ['e'], [], undefined],
      [4, 'p', idsOf(1).toString('base64'), ['f'], [], undefined],
      [5, 'q', idsOf(2).toString('base64'), ['g'], [], undefined],
      [6, '', '', [], OFFSET, 'guest'],
    ])
  })

  test.each([
    [1n, 2n, ['x y']],
    [2n, 2n, ['x', 'y']],
    [2n, 1n, ['x', 'y']],
    [2n ** 32n - 1n, 2n ** 32n, ['x y']],
    [2n ** 32n, 2n ** 32n + 1n, ['x y']],
    [2n ** 33n, 2n ** 32n + 1n, ['x', 'y']],
  ])('have ascending ids: %s, then %s', (first, second, expected) => {
    const raw = setUp()
    raw.append('x', 'p', first)
    raw.append('y', 'p', second)
    expect(raw.batches()).toEqual(expected)
    const { producer, sent } = setUp()
    for (const id of [first, second]) expect(producer.publishAs('p', Number(id), messageOf())).toBe(true)
    producer.seal()
    const ids = Buffer.concat(sent.map((batch) => Buffer.from(batch.ids, 'base64')))
    expect([sent.length, ids]).toEqual([expected.length, idsOf(first, second)])
  })

  test.each([
    [250_000, [2]],
    [250_001, [1, 1]],
  ])('have at most 250,000 bytes: %i', (bytes, entries) => {
    const { append, producer, sent } = setUp()
    append(Buffer.alloc(100_000))
    append(Buffer.alloc(bytes - 100_000 - 64))
    producer.seal()
    expect(sent.map(({ chunk }) => chunkEntries(chunk))).toEqual(entries)
  })

  test('carry the filter value of a message, unless it is too long', () => {
    const { producer, batches } = setUp()
    for (const length of [0x7fff, 0x8000]) producer.publish(messageOf({ 'x-stream-filter-value': 'v'.repeat(length) }))
    producer.publish(messageOf())
    expect(batches()[0].match(/#v*/g)).toEqual([`#${'v'.repeat(0x7fff)}`])
    const source = Buffer.concat([Buffer.from('eu'), simpleEntry('x')])
    producer.append('', source, 2, source.length, 0, 0, 2)
    expect(batches()).toEqual(['x#eu'])
  })
})

describe('answers (PRODUCER-2)', () => {
  test('a confirm waits for the batch of its entries, and only unanswered batches are resent (PRODUCER-1)', () => {
    const { producer, append, confirm, answers, batches } = setUp()
    for (const [i, text] of [...'xyz'].entries()) {
      append(text)
      producer.seal()
      confirm(i)
    }
    batches()
    producer.committed(0)
    producer.committed(1)
    producer.connected()
    expect([answers, batches()]).toEqual([['ack 0'], ['y', 'z']])
    producer.committed(3)
    confirm(3)
    expect(answers).toEqual(['ack 0', 'ack 1', 'ack 2', 'ack 3'])
  })

  test.each([
    [false, ['ack 1', 'ack 2']],
    [true, ['ack 2']],
  ])('a cumulative confirm stands for the earlier ones: %s', (isCumulative, expected) => {
    const { producer, append, confirm, answers } = setUp()
    append('x')
    for (const seqNo of [1, 2]) confirm(seqNo, isCumulative)
    producer.seal()
    producer.committed(1)
    expect(answers).toEqual(expected)
  })

  test('a refused offset fails alone, and refused entries fail with everything after them', () => {
    const { node, producer, append, confirm, track, answers, batches } = setUp()
    const refusal = fail({ kind: 'unavailable', text: 'why' })
    track()
    append('x')
    confirm(1)
    track()
    append('y', 'p', 9)
    confirm(2)
    producer.refused(1, 'why')
    producer.refused(1, 'again')
    expect([answers.splice(0), node.log.warn.mock.calls]).toEqual([[refusal], []])
    producer.refused(2, 'why')
    expect([answers.splice(0), node.log.warn.mock.calls.length]).toEqual([['nack 1', 'nack 2', refusal], 1])
    expect([batches(), node.account.node.shares.input.bytes]).toEqual([['', 'x', ''], 0])
    confirm(3)
    expect(answers).toEqual(['ack 3'])
  })

  test('a publish without a confirm outlasts any refusal, and keeps its sequence (PRODUCER-9)', () => {
    const { producer, sent } = setUp()
    producer.publish(Object.assign(messageOf(), { mayWait: true }))
    producer.seal()

    producer.refused(1, "the stream's log cannot be opened: EIO")
    producer.check(0)

    expect(sent.map(({ sequence }) => sequence)).toEqual([1, 1])
  })

  test('a refusal does not visit all earlier batches', () => {
    const { producer, link } = setUp()
    const count = 1_000
    let readCount = 0
    link.send = (batch) => {
      const { sequence } = batch
      const get = (): number => {
        readCount += 1
        return sequence
      }
      Object.defineProperty(batch, 'sequence', { get })
    }
    for (let i = 0; i < count; i += 1) {
      producer.publish(Object.assign(messageOf(), { mayWait: true }))
      producer.seal()
    }

    for (let sequence = 1; sequence <= count; sequence += 1) producer.refused(sequence, 'why')

    expect(readCount).toBeLessThan(20 * count)
  })

  test('the open batch of a failed write does not reach the next one', () => {
    const { producer, append, track, sent } = setUp()
    append('x')
    track()
    append('y', 'p', 1)
    producer.refused(1, 'why')
    append('z', 'p', 2)
    producer.seal()
    expect([sent[2].ids, textsOf(sent[2].chunk)]).toEqual([idsOf(2).toString('base64'), ['z']])
  })

  test('the name of an offset has at most 1,024 bytes', () => {
    const { track, answers, batches } = setUp()
    for (const length of [1024, 1025]) track([{ kind: 'offset', name: 'n'.repeat(length), value: 1n }])
    const text = 'the name of an offset has at most 1024 bytes'
    expect([batches(), answers]).toEqual([[''], [fail({ kind: 'unavailable', text })]])
  })

  test('an entry beyond a length limit is refused, and so is the rest of its frame', () => {
    const { node, producer, append, confirm, answers, batches } = setUp()
    Object.assign(node.lengthLimits, { isOn: true, takes: (_record, bytes) => bytes <= 5 })
    expect(['x', 'long', 'y'].map((text) => append(text))).toEqual([true, false, false])
    confirm(1)
    append('z')
    confirm(2)
    expect(batches()).toEqual(['x z'])
    producer.committed(1)
    expect(answers).toEqual(['nack 1', 'ack 2'])
  })

  test('writes fail after 15 s without a leader, counted from the last time that it had one', () => {
    const { node, link, producer, append, confirm, track, answers, batches } = setUp()
    const check = (nowMs: number, isConnected: boolean): boolean => {
      link.isConnected = isConnected
      producer.check(nowMs)
      return producer.takesWrites
    }
    append('x')
    confirm(1)
    batches()
    expect([check(0, false), check(9000, true), check(10_000, false), check(24_999, false)]).not.toContain(false)
    expect([check(25_000, false), check(26_000, false), node.log.warn.mock.calls.length]).toEqual([false, false, 1])
    track()
    expect([append('y'), producer.publish(messageOf()), producer.publishAs('p', 1, messageOf())]).not.toContain(true)
    expect([batches(), answers]).toEqual([[], ['nack 1', fail({ kind: 'leaderDown' })]])
    expect(check(27_000, true)).toBe(true)
  })

  test('writes to a stream that is down fail at once', () => {
    const { link, producer } = setUp()
    Object.assign(link, { isConnected: false, record: streamRecord({ state: 'down' }) })
    producer.check(0)
    expect(producer.takesWrites).toBe(false)
  })

  test.each([
    [true, 'ack 1'],
    [false, 'nack 1'],
  ])(
    'closing answers all writes, refuses later ones, and confirms if the stream was deleted on request: %s',
    (confirms, answer) => {
      const { producer, append, confirm, track, answers } = setUp()
      append('x')
      confirm(1)
      track()
      producer.close({ kind: 'notFound' }, confirms)
      producer.check(0)
      expect([answers, producer.takesWrites]).toEqual([[answer, fail({ kind: 'notFound' })], false])
    },
  )

  test('a stored offset is answered when it is committed', () => {
    const { producer, track, answers } = setUp()
    track()
    producer.committed(1)
    expect(answers).toEqual([ok(undefined)])
  })
})

describe('memory', () => {
  test("publishers wait above 16 MiB of a stream's unanswered batches, which count as input", () => {
    const stream = setUp()
    const { producer, node } = stream
    const state = () => [producer.gate.isShut, node.account.node.shares.input.bytes]
    sendCounting(stream, 1000)
    sendCounting(stream, 16 * MIB - 1000)
    expect(state()).toEqual([false, 16 * MIB])
    sendCounting(stream, 500)
    expect(state()).toEqual([true, 16 * MIB + 500])
    producer.committed(1)
    expect(state()).toEqual([false, 16 * MIB - 500])
  })

  test("above half of the node's share of input, a stream with unanswered batches waits", () => {
    const one = setUp()
    const other = setUp(one.node, one.pool)
    one.node.account.node.setLimit('input', 4000)
    sendCounting(one, 1000)
    sendCounting(other, 1000)
    expect(other.producer.gate.isShut).toBe(false)
    sendCounting(one, 1500)
    sendCounting(other, 500)
    expect([one.producer.gate.isShut, other.producer.gate.isShut]).toEqual([true, true])
    other.producer.committed(2)
    expect([one.producer.gate.isShut, other.producer.gate.isShut]).toEqual([true, false])
  })

  test('writes are refused at 256 MiB of unanswered batches, but only without a leader (PRODUCER-7)', () => {
    for (const [bytes, isConnected, takesWrites] of [
      [256 * MIB - 1, false, true],
      [256 * MIB, false, false],
      [256 * MIB, true, true],
    ]) {
      const { pool, producer, append, sent, link } = setUp()
      link.isConnected = isConnected
      producer.check(0)
      const buffer = Buffer.allocUnsafeSlow(bytes - 256) // Its pages are never touched.
      pool.buffers.take = () => buffer
      for (const text of 'xy') append(text)
      producer.seal()
      expect([producer.takesWrites, sent[0].chunk.buffer === buffer.buffer]).toEqual([takesWrites, true])
    }
  })

  /** Sends a batch of each size in one turn, and returns the pooled bytes that their commit gives back. */
  function pooledBytes({ node, pool, producer, append, sent }, ...sizes: number[]): number {
    for (const bytes of sizes) sendCounting({ append, producer }, bytes + 256)
    node.network.endTurn()
    const before = pool.buffers.spareBytes
    producer.committed(sent.at(-1).sequence)
    return pool.buffers.spareBytes - before
  }

  test("a batch borrows a buffer that fits the previous turn's batches, and returns it with its commit", () => {
    const stream = setUp()
    expect(pooledBytes(stream, 10_000, 20_000)).toBe(0)
    expect(pooledBytes(stream, 30_000, 30_000)).toBe(2 * 16_384)
    expect(pooledBytes(stream, 65_536)).toBe(32_768)
    expect(pooledBytes(stream, 62_500, 1000, 1000)).toBe(2 * 262_144)
  })

  test('a batch of offsets never returns the buffer of another batch', () => {
    for (const isRefused of [false, true]) {
      const stream = setUp()
      const { append, track, producer, node } = stream
      pooledBytes(stream, 10_000)
      sendCounting(stream, 10_000)
      if (isRefused) append('x')
      if (isRefused) producer.refused(2, 'too many offsets')
      else producer.committed(2)
      track()
      expect(node.account.node.shares.input.bytes).toBeLessThan(1000)
    }
  })
})

describe("a claim of a publisher's name", () => {
  function claiming() {
    const parts = setUp()
    const claim = () => {
      const claimant = { claimed: vi.fn(), fenced: vi.fn() }
      return { ...claimant, release: parts.producer.claim('p', claimant) }
    }
    /** The batch that has the message. */
    const batchOf = (text: string) => {
      parts.node.network.endTurn()
      return parts.sent.find(({ chunk }) => textsOf(chunk).includes(text))
    }
    return { ...parts, claim, batchOf }
  }

  test('covers only the entries until its release', () => {
    const { append, claim, batchOf, sent } = claiming()
    append('before', 'p', 1)
    const { release } = claim()
    append('during', 'p', 2)
    release()
    append('after', 'p', 3)

    expect(batchOf('before').claim).toBeUndefined()
    expect(batchOf('during').claim).toBeDefined()
    expect(batchOf('after').claim).toBeUndefined()
    expect(sent.flatMap(({ chunk }) => chunkTracking(chunk))).toHaveLength(1)
  })

  test('fences the earlier claim of this node, whose release and answer then have no effect', () => {
    const { append, claim, batchOf, producer } = claiming()
    const earlier = claim()
    append('earlier', 'p', 1)
    claim()
    earlier.release()
    append('later', 'p', 2)
    producer.committed(batchOf('later').sequence)

    expect(earlier.fenced).toHaveBeenCalledOnce()
    expect(earlier.claimed).not.toHaveBeenCalled()
    expect(batchOf('later').claim).toBeDefined()
    expect(batchOf('later').claim).not.toBe(batchOf('earlier').claim)
  })

  test('fails after 15 s without an answer, and ignores a later one', () => {
    const { claim, producer, node } = claiming()
    const { claimed } = claim()
    producer.check(node.time.nowMs() + 14_999)
    expect(claimed).not.toHaveBeenCalled()

    producer.check(node.time.nowMs() + 15_000)
    producer.committed(1)
    expect(claimed.mock.calls).toEqual([[fail({ kind: 'timeout' })]])
  })
})

test('a batch is charged as input until it is committed', () => {
  const parts = setUp()
  const { input } = parts.node.account.node.shares
  sendCounting(parts, 1_000)
  expect(input.bytes).toBe(1_000)

  parts.producer.committed(1)
  expect(input.bytes).toBe(0)
})

test('a dead-lettered message counts as in transit for the length limits', () => {
  const { node, producer } = setUp()
  node.lengthLimits = { isOn: true, takes: (_record, _bytes, isInTransit) => isInTransit }
  const message = messageOf()
  expect(producer.publish(message)).toBe(false)

  message.markAsDeadLetter()
  expect(producer.publish(message)).toBe(true)
})
