/** The producers of several streams with their links, pool, senders and copy window. */
import { ByteWriter, contentBodyBytes, encodeContent } from '@warren/codec'
import { fail, MessageRef, NO_TTL } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { fakeNode, streamRecord } from '../../test-support/stream-fakes.ts'
import { StreamHandle } from '../stream-handle.ts'
import { ProducerPool } from './producer-pool.ts'

const LARGE = 300_000

function refill(message: MessageRef, bytes: number, fill = 'x'): MessageRef {
  const writer = new ByteWriter()
  encodeContent({ exchange: '', routingKey: '', properties: {}, body: Buffer.alloc(bytes, fill) }, writer)
  const content = writer.toBuffer()
  message.begin(content, 0, content.length, true, contentBodyBytes(content, 0), 0, NO_TTL)
  return message
}

/** Node b leads the streams 0 to `count - 1`. The node's window has `windowBytes`. */
function start(count: number, windowBytes: number) {
  const node = { ...fakeNode(), lengthLimits: { isOn: false }, dispatcher: {}, refusals: { record() {} } }
  /** The messages to the leader, as "stream kind". */
  const sent = []
  const chunks = []
  Object.assign(node.network, {
    send(_to, { uid }, { kind }, chunk) {
      sent.push(`${uid} ${kind}`)
      if (kind === 'batch') chunks.push(chunk)
    },
    askLeader: (_to, { uid }, { kind }) => sent.push(`${uid} ${kind}`),
    forget() {},
  })
  node.account.node.setLimit('input', 2 * windowBytes)
  const pool = new ProducerPool(node)
  const recordOf = (uid, more = {}) => streamRecord({ uid, leader: 'b', ...more })
  const streams = Array.from({ length: count }, (_, uid) => {
    const stream = new StreamHandle(node, recordOf(uid), { pool })
    stream.update(stream.record)
    return stream
  })
  const outcomes = []
  const tracker = { partDone: (uid) => outcomes.push(`ack ${uid}`), partFailed: (uid) => outcomes.push(`nack ${uid}`) }
  const message = new MessageRef()
  return {
    node,
    pool,
    streams,
    chunks,
    outcomes,
    heldBytes: () => node.account.node.shares.input.bytes,
    update: (uid, more) => streams[uid].update(recordOf(uid, more)),
    publish(bytes: number, targets = streams, fill = 'x') {
      refill(message, bytes, fill)
      for (const stream of targets) stream.publish(message, tracker, stream.record.uid)
    },
    commit(uid: number, sequence = 1) {
      const { leader, epoch } = streams[uid].record
      streams[uid].receive(leader, epoch, { kind: 'committed', incarnation: node.incarnation, sequence })
    },
    /** Ends the turn, and returns what was sent since the last call. */
    sent() {
      node.network.endTurn()
      return sent.splice(0)
    },
  }
}

describe('a large message to several streams', () => {
  test('is converted and held once, until its last stream has committed it (PRODUCER-8)', () => {
    const { publish, sent, chunks, commit, heldBytes, pool, outcomes } = start(3, 10 * LARGE)
    const convert = vi.spyOn(pool, 'convert')
    publish(LARGE)
    expect(sent()).toEqual(['0 batch', '1 batch', '2 batch'])
    expect(convert).toHaveBeenCalledOnce()
    expect(new Set(chunks).size).toBe(1)

    for (const uid of [0, 1]) commit(uid)
    expect(Math.floor(heldBytes() / LARGE)).toBe(1)
    commit(2)
    expect([heldBytes(), pool.unansweredBytes]).toEqual([0, 0])
    expect(outcomes).toEqual(['ack 0', 'ack 1', 'ack 2'])
  })

  test('is not taken for the next message in the same reference', () => {
    const { publish, sent, chunks, streams } = start(1, 10 * LARGE)
    for (const fill of 'xy') publish(LARGE, streams, fill)
    sent()
    expect(chunks.map((chunk) => chunk.toString('latin1', 1_000, 1_001))).toEqual(['x', 'y'])
  })

  test('is sent to further leaders as earlier copies are committed (COPIES-1)', () => {
    const { publish, sent, commit } = start(5, 1.5 * LARGE)
    publish(LARGE)
    expect(sent()).toEqual(['0 batch', '1 batch'])
    commit(1)
    expect(sent()).toEqual(['2 batch'])
    for (const uid of [0, 2]) commit(uid)
    expect(sent()).toEqual(['3 batch', '4 batch'])
  })

  test('reaches them one by one if it is larger than the window, and its publisher waits for that (COPIES-2)', () => {
    const { publish, sent, commit, streams, outcomes } = start(3, 1)
    publish(LARGE)
    for (const uid of [0, 1, 2]) {
      expect(sent()).toEqual([`${uid} batch`])
      expect(streams[2].shutGate).toBeDefined()
      commit(uid)
    }
    expect(streams.map(({ shutGate }) => shutGate)).toEqual([undefined, undefined, undefined])
    expect(outcomes).toEqual(['ack 0', 'ack 1', 'ack 2'])
  })

  test('that fills the window stops no message to other streams (COPIES-2)', () => {
    const { publish, sent, streams } = start(5, 1.5 * LARGE)
    publish(LARGE, streams.slice(0, 3))
    sent()
    publish(LARGE, [streams[3]])
    publish(10, [streams[4]])
    expect(sent()).toEqual(['3 batch', '4 batch'])
  })

  test.each([
    ['its majority', { syncSet: ['b'], quorum: ['a', 'b', 'c'] }],
    ['its leader', { leader: 'c', epoch: 3 }],
  ])('goes on when a stream loses %s (COPIES-3)', (_, change) => {
    const { node, publish, sent, update } = start(2, 1)
    node.network.unreachable.add('c')
    publish(LARGE)
    sent()
    update(0, change)
    expect(sent()).toEqual(['1 batch'])
  })

  test('is paced again when it is resent to new leaders (PRODUCER-1)', () => {
    const { publish, sent, update, commit, outcomes } = start(2, 1)
    publish(LARGE)
    sent()
    for (const uid of [0, 1]) update(uid, { leader: 'c', epoch: 3 })
    expect(sent()).toEqual(['0 batch'])
    commit(0)
    expect(sent()).toEqual(['1 batch'])
    commit(1)
    expect(outcomes).toEqual(['ack 0', 'ack 1'])
  })

  test('frees its memory and the window when its streams fail, whether it was sealed or not', () => {
    const { publish, sent, streams, heldBytes, pool, outcomes } = start(3, 1)
    publish(LARGE, streams.slice(0, 2))
    sent()
    publish(LARGE, streams.slice(0, 2))
    for (const stream of streams.slice(0, 2)) stream.deleted(true)
    expect([heldBytes(), pool.unansweredBytes]).toEqual([0, 0])
    expect(outcomes).toEqual(['nack 0', 'nack 0', 'nack 1', 'nack 1'])
    expect(sent()).toEqual([])
  })
})

describe('behind a copy that waits', () => {
  function waiting() {
    const parts = start(2, 1)
    parts.publish(LARGE)
    parts.sent()
    return { ...parts, stream: parts.streams[1] }
  }

  test('later writes, questions and the messages that follow a stored offset keep their order', () => {
    const { stream, publish, sent, commit } = waiting()
    publish(10, [stream])
    stream.resolve({ kind: 'next' }, () => {})
    stream.track([{ kind: 'offset', name: 'g', value: 1n }])
    stream.linkCoordinator({}).send('leave')
    expect(sent()).toEqual([])

    commit(0)
    expect(sent()).toEqual(['1 batch', '1 batch', '1 resolve', '1 batch', '1 toCoordinator'])
  })

  test("statistics and a group's other messages do not wait", () => {
    const { stream, sent } = waiting()
    stream.statistics(() => {})
    stream.linkCoordinator({}).send('join')
    expect(sent()).toEqual(['1 statistics', '1 toCoordinator'])
  })

  test('a question times out only 15 s after the last progress of the fan-out', () => {
    const { node, streams, publish, sent, commit } = start(3, 1)
    publish(LARGE)
    sent()
    const answered = vi.fn()
    streams[2].resolve({ kind: 'next' }, answered)
    node.time.advance(14_000)
    commit(0)
    sent()
    streams[2].tick(node.time.nowMs() + 14_999)
    expect(answered).not.toHaveBeenCalled()

    streams[2].tick(node.time.nowMs() + 15_000)
    expect(answered.mock.calls).toEqual([[fail({ kind: 'timeout' })]])
  })
})

test('a small message is copied for each stream until the window is full, and is then shared (PRODUCER-8)', () => {
  const { publish, sent, heldBytes, streams } = start(100, 50_000)
  publish(10_000)
  expect(streams[0].shutGate, 'before the window was full').toBeUndefined()
  expect(streams[99].shutGate, 'before any batch is sealed').toBeDefined()
  sent()
  expect(heldBytes()).toBeLessThan(100_000)
})
