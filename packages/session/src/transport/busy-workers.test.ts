/** Workers that do not read their sockets during a job, with real outboxes under the guard. */

import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { Alarms } from '../node/alarms.ts'
import { MemoryGuard } from './memory-guard.ts'
import { Outbox, sizeEstimateOf } from './outbox.ts'
import { OutboxPool } from './outbox-pool.ts'

const MIB = 1024 * 1024
const BYTES = 1_000_000

/** The share for output has 20 MiB, as on a node with 512 MiB. */
function start() {
  const time = new ManualTime({ soonIsTimer: true })
  const memory = new NodeMemory(time)
  memory.setLimit('output', 20 * MIB)
  const [account, alarms] = [memory.open(), new Alarms()]
  const pool = new OutboxPool({ pin() {}, unpin() {} }, account)
  const ports = { clock: time, timers: time, log: { warn() {} }, hasOwnMemoryAlarm: () => true }
  const guard = new MemoryGuard({ account, alarms, pool, ...ports })
  const closed = []

  /** The queue has `count` messages for the worker. An idle worker has acknowledged all earlier ones. */
  const connect = (count: number, { isIdle = false, bytes = BYTES } = {}) => {
    const unread = []
    const deliver = () => {
      while (worker.left > 0 && output.hasCapacity(sizeEstimateOf(bytes), worker.acknowledged === worker.received)) {
        worker.left -= 1
        worker.received += 1
        output.appendView(Buffer.allocUnsafeSlow(bytes))
        output.flush()
      }
    }
    const output = new Outbox({ write: (_, done) => unread.push(done) }, { outboxDirty() {} }, pool, deliver)
    const read = () => {
      for (const done of unread.splice(0)) done()
    }
    const worker = { output, left: count, received: 0, acknowledged: isIdle ? 0 : -1, read }
    const destroy = () => {
      closed.push(worker)
      output.close()
      time.soon(read)
    }
    guard.add({ sink: { output }, destroy, account, allowQueuedInput() {} })
    deliver()
    return worker
  }
  const connectMany = (workers: number, count: number) => Array.from({ length: workers }, () => connect(count))
  return { time, pool, account, alarms, closed, connect, connectMany }
}

describe('deliveries in advance (GUARD-7)', () => {
  test('become fewer as the share fills', () => {
    const { connectMany } = start()
    const received = connectMany(18, 10).map((worker) => worker.received)
    expect(received).toEqual([2, 2, 2, ...Array(15).fill(1)])
  })

  test('wait while the share is full, but a worker without a job gets one from half of the reserve', () => {
    const { connectMany, connect, pool } = start()
    connectMany(25, 10)
    expect(connect(10).received).toBe(0)

    const idle = Array.from({ length: 20 }, () => connect(10, { isIdle: true }).received)
    expect(idle).toEqual([...Array(11).fill(1), ...Array(9).fill(0)])
    expect(pool.pressure).toBe('full')
  })

  test('from another node grow with what the client has read, and start small again after a stall', () => {
    const { connect, account, time } = start()
    const { output, read } = connect(0)
    const send = (bytes: number) => {
      output.appendView(Buffer.allocUnsafeSlow(bytes))
      output.flush()
    }
    expect(output.windowBytes(100, false)).toBe((20 * MIB) / 64)
    send(16 * MIB)
    read()
    expect(output.windowBytes(100, false)).toBe(4 * MIB)

    send(6 * MIB)
    expect(output.windowBytes(BYTES, false), 'while it keeps up, large ones follow each other').toBe(4 * MIB)
    time.advance(2_000)
    expect(output.windowBytes(100, false)).toBeLessThan(MIB / 3)
    expect(output.windowBytes(BYTES, false), 'no large one behind unread output').toBe(0)

    account.lease('output').resize(20 * MIB)
    expect(output.windowBytes(100, false), 'while the share is full').toBe(MIB / 16)
  })
})

test('on a large node, a new consumer has the full window of another node, unless it is one of very many', () => {
  const { connect, connectMany, account } = start()
  account.node.setLimit('output', 400 * MIB)
  const { output } = connect(0)
  expect(output.windowBytes(100, true)).toBe(4 * MIB)
  connectMany(399, 0)
  expect(output.windowBytes(100, true)).toBe(MIB)
})

describe('subscribers that never read, and have overdrawn the share (GUARD-10)', () => {
  /** Each worker has read and acknowledged a large delivery before. */
  function startOverdrawn(workerCount: number) {
    const node = start()
    const workers = node.connectMany(workerCount, 1)
    for (const worker of workers) worker.read()
    for (let count = 0; count < 2; count += 1) node.connect(1, { bytes: 64 * MIB })
    const publish = () => {
      for (const worker of workers) {
        Object.assign(worker, { left: 1, acknowledged: worker.received })
        worker.output.resume()
      }
    }
    return { ...node, workers, publish, received: () => workers.map((worker) => worker.received) }
  }

  test('delay clients that are known to read for 5 s, which then get their deliveries one at a time', () => {
    const { time, workers, publish, received, connect, closed } = startOverdrawn(2)
    const newcomer = connect(1, { isIdle: true })
    publish()
    time.advance(5_000)
    expect(received()).toEqual([1, 1])

    time.advance(1_000)
    expect(received()).toEqual([2, 1])
    workers[0].read()
    expect(received()).toEqual([2, 2])
    expect([newcomer.received, closed]).toEqual([0, []])
  })

  test('are closed after 30 s if another node delivers a further message', () => {
    const { time, pool, closed } = startOverdrawn(0)
    time.advance(60_000)
    expect(closed).toEqual([])
    pool.holdBody(Buffer.allocUnsafeSlow(BYTES))
    time.advance(500)
    expect(closed).toHaveLength(1)
  })
})

describe('a worker that does not read (GUARD-3)', () => {
  test('stays connected while nobody needs its memory, even beyond the reserve', () => {
    const { connect, time, closed, pool } = start()
    for (let count = 0; count < 2; count += 1) connect(5, { bytes: 64 * MIB })
    time.advance(600_000)
    expect([pool.pressure, closed]).toEqual(['overdrawn', []])
  })

  test('stays connected for 30 s while others wait, and then only as many are closed as they need', () => {
    const { connectMany, time, closed } = start()
    const workers = connectMany(30, 10)
    time.advance(30_000)
    expect(closed).toEqual([])

    time.advance(500)
    expect(closed.length).toBeGreaterThan(0)
    expect(closed.length).toBeLessThan(10)
    expect(workers.at(-1).received).toBe(0)
    time.advance(10_000)
    expect(workers.at(-1).received).toBeGreaterThan(0)
  })

  test('stays connected if it reads after each job of 25 s', () => {
    const { connectMany, time, closed } = start()
    const workers = connectMany(60, 3)
    for (let job = 0; job < 12; job += 1) {
      time.advance(25_000)
      for (const worker of workers) worker.read()
    }
    expect(closed).toEqual([])
    expect(workers.filter(({ left }) => left > 0)).toEqual([])
  })

  test('is closed after 5 s in a memory alarm (GUARD-4)', () => {
    const { connectMany, time, closed, alarms } = start()
    connectMany(15, 10)
    alarms.set('memory', true)
    time.advance(5_000)
    expect(closed).toEqual([])
    time.advance(500)
    expect(closed.length).toBeGreaterThan(0)
  })
})
