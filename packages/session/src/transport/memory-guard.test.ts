import { NodeMemory } from '@warren/broker'
import { ManualTime } from '@warren/testkit/fakes'
import { expect, test } from 'vitest'
import { MemoryGuard } from './memory-guard.ts'
import { Outbox, sizeEstimateOf } from './outbox.ts'
import { OutboxPool } from './outbox-pool.ts'

const MIB = 1024 * 1024

/** A node with an output share of 10 MiB. Another client holds the body that does not count towards it. */
function start() {
  const time = new ManualTime({ soonIsTimer: true })
  const memory = new NodeMemory(time)
  memory.setLimit('output', 10 * MIB)
  const account = memory.open()
  const pool = new OutboxPool({ pin: () => {}, unpin: () => {} }, account)
  pool.holdBody(Buffer.alloc(16 * MIB))
  const [alarms, log] = [{ has: () => false }, { warn: () => {} }]
  const guard = new MemoryGuard({ account, alarms, pool, clock: time, timers: time, log })
  const closed: string[] = []
  /** A client whose queue has `bodies`. It reads only when `read` is called. */
  const connect = (name: string, bodies: Buffer[]) => {
    const unread: (() => void)[] = []
    const deliver = () => {
      while (bodies.length > 0 && output.hasCapacity(sizeEstimateOf(bodies[0].length))) {
        output.appendView(bodies.shift())
        output.flush()
      }
    }
    const output = new Outbox({ write: (_, done) => unread.push(done) }, { outboxDirty: () => {} }, pool, deliver)
    const read = () => {
      for (const done of unread.splice(0)) done()
    }
    const destroy = () => {
      closed.push(name)
      output.close()
      time.soon(read)
    }
    guard.add({ name, sink: { output }, destroy })
    deliver()
    return { output, read }
  }
  return { time, pool, closed, connect }
}

const bodiesOf = (...sizes: number[]) => sizes.map((mib) => Buffer.alloc(mib * MIB))

test('only as many stalled clients are closed as a waiting one needs, the largest first', () => {
  const { time, closed, connect } = start()
  for (const mib of [1, 2, 5, 3]) connect(`holds ${mib}`, bodiesOf(mib))
  time.advance(10_000)
  expect(closed).toEqual([])
  const waiting = connect('waiting', bodiesOf(1))
  time.advance(10_000)
  expect([closed, waiting.output.sentBytes]).toEqual([['holds 5'], MIB])
})

test('stalled clients that share a body are all closed within a few checks', () => {
  const { time, pool, closed, connect } = start()
  const [shared] = bodiesOf(9)
  for (let n = 0; n < 100; n += 1) connect('stalled', [shared])
  pool.holdBody(Buffer.alloc(2 * MIB))
  time.advance(10_000)
  for (let n = 0; n < 2; n += 1) connect('waiting', bodiesOf(1))
  time.advance(4_000)
  expect([closed, pool.pressure]).toEqual([Array(100).fill('stalled'), 'none'])
})

test('clients that keep the share full by reading do not starve a new one, and new ones take turns (GUARD-5)', () => {
  const { time, pool, closed, connect } = start()
  const readers = [0, 1, 2].map(() => connect('reader', []))
  for (const { output } of readers) output.sentBytes = 100 * MIB
  for (const { output } of readers) output.appendView(Buffer.alloc(6 * MIB))
  const read = (ms: number) => {
    for (let passed = 0; passed < ms; passed += 500) {
      for (const reader of readers) {
        reader.read()
        reader.output.appendView(Buffer.alloc(6 * MIB))
        reader.output.flush()
      }
      time.advance(500)
    }
  }
  const newcomers = [0, 1].map(() => connect('new', bodiesOf(0.25, 0.25)))
  const received = () => newcomers.map(({ output }) => output.sentBytes / MIB)
  for (const { output } of readers) output.flush()
  read(2_000)
  expect(received()).toEqual([0.25, 0])
  newcomers[0].read()
  newcomers[0].read()
  read(500)
  expect([received(), pool.pressure, closed]).toEqual([[0.5, 0.25], 'full', []])
})
