import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { Alarms } from '../node/alarms.ts'
import { INPUT_ALLOWANCE_BYTES, MemoryGuard } from './memory-guard.ts'
import { Outbox, sizeEstimateOf } from './outbox.ts'
import { OutboxPool } from './outbox-pool.ts'
import { Reading } from './reading.ts'

const MIB = 1024 * 1024
const WITHOUT_BLOCKED_INPUT = { allowQueuedInput() {}, beginReadPass: () => false }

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
    guard.add({ ...WITHOUT_BLOCKED_INPUT, name, sink: { output }, destroy })
    deliver()
    return { output, read }
  }
  return { time, pool, closed, connect }
}

const bodiesOf = (...sizes: number[]) => sizes.map((mib) => Buffer.alloc(mib * MIB))

test('only as many stalled clients are closed as a waiting one needs, the largest first', () => {
  const { time, closed, connect } = start()
  for (const mib of [1, 2, 5, 3]) connect(`holds ${mib}`, bodiesOf(mib))
  time.advance(40_000)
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
  time.advance(40_000)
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

/** Shares of 10 MiB, and clients whose memory the test sets. */
function startScripted(messageBytesMax = 20 * MIB) {
  const time = new ManualTime()
  const memory = new NodeMemory(time)
  for (const use of ['input', 'output']) memory.setLimit(use, 10 * MIB)
  const [account, alarms] = [memory.open(), new Alarms()]
  const pool = new OutboxPool(undefined, account)
  const ports = { clock: time, timers: time, log: { warn() {} }, hasOwnMemoryAlarm: () => true }
  const guard = new MemoryGuard({ account, alarms, pool, messageBytesMax, ...ports })
  const closed: string[] = []
  const connect = (name: string, output = {}) => {
    const own = memory.open()
    const input = own.lease('input')
    const connection = {
      name,
      account: own,
      reading: new Reading({ pauseReading() {}, resumeReading() {} }),
      ...WITHOUT_BLOCKED_INPUT,
      sink: { output, forceClose: (reason: string) => closed.push(`${name}: ${reason.split(', and')[0]}`) },
      destroy: () => closed.push(name),
      /** Sets the connection's input without a read. */
      hold: (bytes: number) => input.resize(bytes),
      read(bytes: number) {
        connection.hold(bytes)
        guard.inputHandled(connection)
        return connection
      },
    }
    guard.add(connection)
    return connection
  }
  const closedAfter = (ms: number) => {
    time.advance(ms)
    return closed.splice(0)
  }
  return { time, guard, pool, account, alarms, connect, closedAfter }
}

describe('input', () => {
  const paused = (...connections) => connections.filter(({ reading }) => reading.isPaused).map(({ name }) => name)

  /** The share is full: `first` has the turn, and `second` and `third` wait. */
  function contend(messageBytesMax?: number) {
    const started = startScripted(messageBytesMax)
    const [first, second, third] = ['first', 'second', 'third'].map((name) => started.connect(name))
    first.read(10 * MIB)
    second.read(MIB)
    third.read(MIB)
    return { ...started, first, second, third, waiting: () => paused(first, second, third) }
  }

  /** As `contend`, with so much input that a connection gets no time for a retransmission (GUARD-9). */
  function overrun() {
    const contended = contend()
    contended.account.take('input', 20 * MIB)
    return contended
  }

  test('a connection waits only while the share is full and it holds more than one read (GUARD-1)', () => {
    const { connect } = startScripted()
    const [large, small] = [connect('large').read(9 * MIB), connect('small').read(MIB - 1)]
    large.read(9 * MIB + 1)
    expect(paused(large, small)).toEqual([])
    expect(paused(connect('allowed').read(INPUT_ALLOWANCE_BYTES))).toEqual([])
    expect(paused(connect('above').read(INPUT_ALLOWANCE_BYTES + 1))).toEqual(['above'])
  })

  test('the connection that fills the share exactly has the turn', () => {
    const { connect } = startScripted()
    const [first, second] = [connect('first').read(9 * MIB), connect('second').read(MIB)]
    first.read(9 * MIB)
    expect(paused(first, second)).toEqual(['first'])
  })

  test('a turn lasts until the connection holds less than before it, and it then waits last (GUARD-2)', () => {
    const { first, second, waiting } = contend()
    second.read(2 * MIB)
    first.read(10 * MIB)
    expect(waiting()).toEqual(['second', 'third'])
    first.read(10 * MIB - 1)
    expect(waiting()).toEqual(['first', 'third'])
  })

  test('when the share has capacity, all are read, and none of them has a turn that could expire', () => {
    const { first, second, third, waiting, connect } = contend()
    first.read(MIB)
    expect(waiting()).toEqual([])
    expect(paused(connect('next').read(10 * MIB), second, third)).toEqual([])
  })

  test('all are read once the share has capacity, although a turn continues', () => {
    const { connect, account, closedAfter } = startScripted()
    const input = account.take('input', 10 * MIB).value
    const connections = ['first', 'second'].map((name) => connect(name).read(MIB))
    input.release()
    closedAfter(500)
    expect(paused(...connections)).toEqual([])
  })

  test('connections that have completed a large message take turns of their own (GUARD-2)', () => {
    const { connect, account } = startScripted()
    const [one, two] = ['one', 'two'].map((name) => connect(name).read(MIB).read(0))
    const small = connect('small').read(1)
    account.take('input', 10 * MIB)
    const newcomer = connect('newcomer').read(MIB)
    for (const connection of [one, two]) connection.read(MIB)
    expect(paused(newcomer, one, two)).toEqual(['two'])
    one.read(0)
    expect(paused(two, small.read(MIB))).toEqual(['small'])
  })

  test('a closed connection gives up its turn or its place, and is ignored afterwards', () => {
    const { guard, first, second, waiting } = contend()
    guard.remove(second)
    expect(waiting()).toEqual(['third'])
    second.read(2 * MIB)
    expect(waiting()).toEqual(['third'])
    guard.remove(first)
    expect(waiting()).toEqual([])
  })

  test('a waiting connection whose input was processed without a read is read again', () => {
    const { second, waiting, closedAfter } = contend()
    second.hold(INPUT_ALLOWANCE_BYTES)
    expect([closedAfter(500), waiting()]).toEqual([[], ['third']])
  })

  test.each([
    [20 * MIB, 21 * MIB],
    [MIB, 10 * MIB],
  ])('with messages of up to %i bytes, a turn may take %i', (messageBytesMax, bytes) => {
    const { first, closedAfter } = contend(messageBytesMax)
    first.read(bytes)
    expect(closedAfter(0)).toEqual([])
    first.read(bytes + 1)
    expect(closedAfter(0)).toEqual(['first: its incomplete messages exceed the limit'])
  })

  test('a connection that stops sending is closed after 5 s, and the next one then has 5 s of its own (GUARD-3)', () => {
    const { closedAfter } = overrun()
    const stalled = (name: string) => [`${name}: it has sent no more of its message for 5 s`]
    expect([4_999, 1, 4_999, 1].map(closedAfter)).toEqual([[], stalled('first'), [], stalled('second')])
    expect(closedAfter(60_000)).toEqual([])
  })

  test('a connection that has waited may be silent for as long, and the next one gets its turn (GUARD-9)', () => {
    const { guard, first, second, third, account, closedAfter } = contend()
    account.take('input', 10 * MIB)
    first.reading.requestBegun()
    closedAfter(20_000)
    first.hold(0)
    guard.remove(first)

    expect(closedAfter(1_000)).toEqual([])
    expect(paused(second, third)).toEqual([])
    expect(closedAfter(15_000)).toEqual([])
  })

  test('the 5 s begin with the turn, not with the last check', () => {
    const { guard, first, closedAfter } = overrun()
    closedAfter(600)
    guard.remove(first)
    expect([4_900, 500].map((ms) => closedAfter(ms).length)).toEqual([0, 1])
  })

  test('the time for which the broker itself does not read a connection is no stall', () => {
    const { first, closedAfter } = overrun()
    first.reading.requestBegun()
    closedAfter(10_000)
    first.reading.requestEnded()
    expect([4_999, 1].map((ms) => closedAfter(ms).length)).toEqual([0, 1])
  })

  test('a slow connection is closed after others have waited 30 s for its turn', () => {
    const { connect, closedAfter } = startScripted()
    const slow = connect('slow').read(10 * MIB)
    expect(closedAfter(60_000)).toEqual([])
    connect('waiting').read(MIB)
    const closed = Array.from({ length: 60 }, () => {
      slow.read(10 * MIB)
      return closedAfter(500)
    })
    expect(closed).toEqual([...Array(59).fill([]), ['slow: it has not completed a message in 30 s']])
  })

  test('no connection is closed for a stall while an alarm blocks publishers', () => {
    const { alarms, closedAfter } = contend()
    alarms.set('disk', true)
    expect(closedAfter(60_000)).toEqual([])
  })

  test.each([
    [[2, 3], []],
    [[2, 4, 3], ['4']],
    [
      [1.5, 3, 2.5, 2],
      ['3', '2.5'],
    ],
  ])('after 5 s of a memory alarm, of connections with %j MiB, %j are closed (GUARD-4)', (sizes, names) => {
    const { connect, alarms, closedAfter } = startScripted()
    for (const mib of sizes) connect(String(mib)).read(mib * MIB)
    alarms.set('memory', true)
    const closed = names.map((name) => `${name}: its incomplete message prolongs a memory alarm`)
    expect([4_999, 1].map(closedAfter)).toEqual([[], closed])
  })
})

describe('output', () => {
  const stalledFor = (ms: number, mib: number) => ({ stalledMs: () => ms, unsentBytes: mib * MIB })

  test.each([
    [20 * MIB - 1, []],
    [20 * MIB, ['2']],
    [22 * MIB - 1, ['2']],
    [22 * MIB, ['2', '1']],
  ])('with %i bytes of output and a throttled reader, the stalled clients %j are closed (GUARD-3)', (bytes, names) => {
    const { connect, account, pool, closedAfter } = startScripted()
    for (const mib of [1, 2]) connect(String(mib), stalledFor(30_000, mib))
    connect('working', stalledFor(29_999, 9))
    pool.isMemoryNeeded = true
    account.take('output', bytes)
    expect(closedAfter(500)).toEqual(names)
  })

  test('while an excess remains, each check closes twice as many, and the count then begins again', () => {
    const { connect, account, pool, closedAfter } = startScripted()
    for (let n = 0; n < 10; n += 1) connect(String(n), stalledFor(30_000, 1))
    const output = account.take('output', 10 * MIB).value
    const waiter = { unsentBytes: 0, resume: () => pool.waiters.add(waiter) }
    pool.waiters.add(waiter)
    expect([500, 500].map(closedAfter)).toEqual([['0'], ['1', '2']])
    output.shrink(1)
    expect(closedAfter(500)).toEqual([])
    output.grow(1)
    expect(closedAfter(500)).toEqual(['3'])
  })

  test('after 5 s of a memory alarm, stalled clients may keep half of the share (GUARD-4)', () => {
    const { connect, account, alarms, closedAfter } = startScripted()
    for (const mib of [3, 4]) connect(String(mib), stalledFor(5_000, mib))
    account.take('output', 7 * MIB)
    alarms.set('memory', true)
    expect([4_999, 1].map(closedAfter)).toEqual([[], ['4']])
  })

  test('a client that does not read its delivery keeps its turn for 5 s (GUARD-5)', () => {
    const { connect, account, pool, time } = startScripted()
    connect('any')
    account.take('output', 20 * MIB)
    const [first, second] = ['first', 'second'].map((name) => ({ name, isProven: false, unsentBytes: 1 }))
    pool.waiters.add(first).add(second)
    time.advance(500)
    pool.waiters.delete(first)
    const probed = [4_999, 1].map((ms) => {
      time.advance(ms)
      return pool.probed
    })
    expect(probed).toEqual([first, second])
  })
})

test('the timer runs only while there are connections', () => {
  const { time, guard, connect } = startScripted()
  const timers = [connect('one'), connect('two')].map((connection) => {
    guard.remove(connection)
    return time.pendingTimers
  })
  connect('three')
  expect([...timers, time.pendingTimers]).toEqual([1, 0, 1])
})
