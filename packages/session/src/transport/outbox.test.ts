import { Turn } from '@warren/broker'
import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { Outbox, sizeEstimateOf } from './outbox.ts'
import {
  OUTPUT_BYTES_BULK as BULK,
  OUTPUT_BYTES_LARGE as LARGE,
  OutboxPool,
  OUTPUT_BYTES_SMALL as SMALL,
} from './outbox-pool.ts'

const MIB = 1024 * 1024
const SHARE_BYTES = 1024 * MIB
const bytesOf = (count: number) => Buffer.alloc(count)

/** The client accepts a write only when `accept` is called. */
function start(transport = {}) {
  const time = new ManualTime()
  const turn = new Turn(time)
  const memory = new NodeMemory(time)
  memory.setWatermark(64 * SHARE_BYTES)
  memory.setLimit('output', SHARE_BYTES)
  const pool = new OutboxPool({ pin() {}, unpin() {} }, memory.open())
  const writes: Buffer[] = []
  const pending: (() => void)[] = []
  const write = (buffer: Buffer, done: () => void) => {
    writes.push(buffer)
    pending.push(done)
  }
  const client = { drains: 0 }
  const outbox = new Outbox({ write, ...transport }, turn, pool, () => client.drains++)
  const others = memory.open().lease('output')
  return {
    outbox,
    pool,
    turn,
    writes,
    client,
    heldBytes: () => pool.account.bytesOf('output'),
    accept(count = pending.length) {
      for (const done of pending.splice(0, count)) done()
    },
    /** Sends a write of this size. */
    send(bytes: number) {
      if (bytes <= LARGE) outbox.append(bytesOf(bytes))
      else outbox.appendView(bytesOf(bytes))
      outbox.flush()
    },
    setPressure(pressure: string) {
      others.resize(['none', 'full', 'overdrawn'].indexOf(pressure) * SHARE_BYTES)
    },
  }
}

describe('large direct writes', () => {
  /** The socket takes `room` further bytes directly. */
  function withSocket(room = Number.POSITIVE_INFINITY) {
    const socket = { room, direct: [] as Buffer[] }
    const writeAllNow = (parts: Buffer[]) => {
      const accepted = Buffer.concat(parts).subarray(0, socket.room)
      socket.room -= accepted.length
      socket.direct.push(accepted)
      return accepted.length
    }
    const writeNow = (buffer: Buffer, bytes: number) => writeAllNow([buffer.subarray(0, bytes)])
    return { ...start({ writeNow, writeAllNow }), socket }
  }

  test('a client that takes a large message at once has credit again, and holds no memory', () => {
    const { outbox, writes, heldBytes } = withSocket()
    const sent: string[] = []
    outbox.append(Buffer.from('head'))
    outbox.appendView(bytesOf(2 * MIB), () => sent.push('body'))

    expect(outbox.hasCapacity()).toBe(true)
    expect(outbox.sentBytes).toBe(2 * MIB + 4)
    expect(sent).toEqual(['body'])
    expect(writes).toEqual([])
    expect(heldBytes()).toBe(0)
  })

  test.each([0, 1, 2, 3, 5, 6, 7])(
    'the rest after %i bytes is queued, and later output behind it (OUTBOX-1)',
    (room) => {
      const { outbox, socket, writes, accept, heldBytes } = withSocket(room)
      const sent: string[] = []
      outbox.append(Buffer.from('ab'))
      outbox.appendView(Buffer.from('cdef'), () => sent.push('body'))
      outbox.append(Buffer.from('gh'))
      outbox.flush()
      expect(outbox.unsentBytes).toBe(8 - room)

      socket.room = 100
      outbox.appendView(Buffer.from('ij'))
      outbox.flush()
      expect(String(Buffer.concat([...socket.direct, ...writes]))).toBe('abcdefghij')
      expect(sent, 'the body is held until the write ends').toEqual([])

      accept()
      expect(sent).toEqual(['body'])
      expect(outbox.unsentBytes).toBe(0)
      expect(heldBytes()).toBe(0)
    },
  )

  test('a client that stops reading loses its credit, and is charged for the body until it reads on', () => {
    const { outbox, send, accept, heldBytes, client } = withSocket(MIB)
    send(3 * MIB)
    expect(outbox.hasCapacity()).toBe(false)
    expect(heldBytes()).toBeGreaterThanOrEqual(3 * MIB)

    accept()
    expect(client.drains).toBe(1)
    expect(heldBytes()).toBe(0)
  })

  test('deliveries that wait for unsent output resume after its write, and not during it (OUTBOX-2)', () => {
    const { outbox, accept, client } = withSocket()
    outbox.append(bytesOf(2 * MIB))
    expect(outbox.hasCapacity()).toBe(false)
    outbox.flush()
    expect(client.drains).toBe(0)

    accept()
    expect(client.drains).toBe(1)
  })

  test('a connection that waits for memory resumes after the write of another (OUTBOX-2)', () => {
    const { pool, send, accept } = withSocket()
    const resumed: string[] = []
    pool.waiters.add({ resume: () => resumed.push('waiter') })
    send(MIB)
    expect(resumed).toEqual([])

    accept()
    expect(resumed).toEqual(['waiter'])
  })

  test('a huge message is written directly only in part, and the next turn starts afresh (OUTBOX-3)', () => {
    const { send, socket, writes, accept, turn } = withSocket()
    for (let part = 0; part < 10; part += 1) send(MIB)
    expect(socket.direct).toHaveLength(4)
    expect(writes).toHaveLength(6)

    accept()
    turn.run()
    send(MIB)
    expect(socket.direct).toHaveLength(5)
  })
})

test('small output is written directly, but never ahead of the rest of a partial write', () => {
  const writes: string[] = []
  const pending: (() => void)[] = []
  const transport = {
    writeNow: (buffer, bytes) => {
      const accepted = Math.min(bytes, 3)
      writes.push(`direct ${buffer.subarray(0, accepted)}`)
      return accepted
    },
    write: (buffer, done) => {
      writes.push(`queued ${buffer}`)
      pending.push(done)
    },
  }
  const outbox = new Outbox(
    transport,
    { outboxDirty: () => {} },
    new OutboxPool(undefined, new NodeMemory().open()),
    () => {},
  )
  const send = (text: string) => {
    outbox.append(Buffer.from(text))
    outbox.flush()
  }
  for (const text of ['ab', 'cdefg', 'h']) send(text)
  for (const done of pending) done()
  send('i')
  expect(writes).toEqual(['direct ab', 'direct cde', 'queued fg', 'queued h', 'direct i'])
  expect([outbox.sentBytes, outbox.inFlightBytes]).toEqual([9, 0])
})

describe('writes', () => {
  test('copied bytes and views leave in order at the end of the turn, and all memory is released afterwards', () => {
    const { outbox, turn, writes, accept, heldBytes } = start()
    const sent: string[] = []
    outbox.appendView(Buffer.from('a'))
    expect(writes).toEqual([])
    turn.run()
    outbox.append(Buffer.from('b'))
    outbox.appendView(Buffer.from('c'), () => sent.push('c'))
    outbox.append(Buffer.from('d'))
    turn.run()
    outbox.append(Buffer.from('e'))
    turn.run()
    expect([writes.map(String), sent]).toEqual([['a', 'b', 'c', 'd', 'e'], []])
    expect(outbox).toMatchObject({ sentBytes: 5, inFlightBytes: 5, sentPackets: 3, hasSent: true })
    accept()
    expect([sent, outbox.inFlightBytes, heldBytes()]).toEqual([['c'], 0, 0])
  })

  test.each([
    [MIB - 1, 0],
    [MIB, 1],
  ])('views of %i bytes cause %i writes before the turn ends', (bytes, count) => {
    const { outbox, writes } = start()
    outbox.appendView(bytesOf(bytes))
    expect(writes).toHaveLength(count)
  })

  test.each([
    [[SMALL - 1, 1], [], SMALL],
    [[SMALL, 1], [], LARGE],
    [[SMALL, LARGE], [], SMALL + LARGE],
    [[SMALL + 1, LARGE - SMALL - 1], [], LARGE],
    [[LARGE, 1], [LARGE], BULK],
  ])('frames of %j bytes cause the early writes %j, and end in a buffer of %i', (frames, early, bufferBytes) => {
    const { outbox, writes } = start()
    for (const bytes of frames) outbox.append(bytesOf(bytes))
    expect([writes.map(({ length }) => length), outbox.buffer.length]).toEqual([early, bufferBytes])
  })

  test('a buffer that a view has divided is sent, not moved, when it overflows', () => {
    const { outbox, writes } = start()
    outbox.append(Buffer.from('a'))
    outbox.appendView(Buffer.from('b'))
    outbox.append(bytesOf(SMALL))
    expect([writes.map(String), outbox.buffer.length]).toEqual([['a', 'b'], LARGE])
  })

  test.each([
    [SMALL, 'none', false, SMALL],
    [SMALL + 1, 'none', false, LARGE],
    [SMALL + 1, 'none', true, LARGE],
    [SMALL + 1, 'full', false, SMALL],
  ])('after %i copied bytes under the pressure %s (view: %s), a turn takes %i', (bytes, pressure, hasView, taken) => {
    const { outbox, setPressure } = start()
    outbox.append(bytesOf(bytes))
    if (hasView) outbox.appendView(Buffer.from('a'))
    outbox.flush()
    setPressure(pressure)
    outbox.flush()
    outbox.reserve(1)
    expect(outbox.buffer.length).toBe(taken)
  })

  test('space that was reserved and not used is released, and causes no write', () => {
    const { outbox, writes, heldBytes } = start({ writeNow: () => expect.unreachable() })
    outbox.appendView(Buffer.alloc(1))
    outbox.reserve(1)
    outbox.reserve(SMALL + 1)
    expect([writes, heldBytes()]).toEqual([[], LARGE + 1])
    const idle = start({ writeNow: () => expect.unreachable() })
    idle.outbox.reserve(1)
    idle.outbox.flush()
    expect([idle.writes, idle.heldBytes()]).toEqual([[], 0])
  })

  test.each([
    [SMALL, SMALL, 0],
    [SMALL, 0, 1],
    [SMALL + 1, SMALL + 1, 0],
  ])('%i bytes, of which the socket would take %i directly, need %i queued writes', (bytes, taken, count) => {
    const { outbox, send, writes, accept, heldBytes } = start({ writeNow: () => taken })
    send(bytes)
    accept()
    expect([writes.length, outbox.sentPackets, outbox.sentBytes, heldBytes()]).toEqual([count, 1, bytes, 0])
  })

  test('closing sends the views that wait, and discards later output', () => {
    const { outbox, writes, accept, heldBytes, turn } = start()
    const sent: string[] = []
    outbox.appendView(Buffer.from('a'))
    outbox.close()
    expect(writes.map(String)).toEqual(['a'])
    outbox.append(Buffer.from('b'))
    outbox.appendView(Buffer.from('c'), () => sent.push('c'))
    turn.run()
    accept()
    expect([writes.map(String), sent, heldBytes(), outbox.hasCapacity()]).toEqual([['a'], ['c'], 0, false])
  })

  test('closing releases the buffer, and ends the wait for memory and the turn at the reserve', () => {
    const { outbox, pool, heldBytes } = start()
    pool.waiters.add(outbox)
    pool.probed = outbox
    outbox.append(Buffer.from('a'))
    outbox.close()
    expect([heldBytes(), pool.waiters.size, pool.probed]).toEqual([0, 0, undefined])
  })
})

describe('backpressure', () => {
  test('deliveries stop above 1 MiB of unsent output, and resume once at half of that', () => {
    const { outbox, send, accept, client } = start()
    for (const bytes of [MIB / 2 - 1, 1, MIB / 2]) send(bytes)
    expect(outbox.hasCapacity()).toBe(true)
    outbox.append(bytesOf(1))
    expect(outbox.hasCapacity()).toBe(false)
    const drains = [1, 1, 1].map((count) => {
      accept(count)
      return client.drains
    })
    expect(drains).toEqual([0, 1, 1])
  })

  test.each([
    [2 * MIB, 'overdrawn', false, false],
    [2 * MIB + 1, 'overdrawn', true, true],
    [64 * MIB, 'full', false, false],
    [64 * MIB + 1, 'none', true, false],
  ])('with %i unsent bytes under the pressure %s, requests wait: %s', (bytes, pressure, isFull, isWaiter) => {
    const { outbox, pool, send, setPressure } = start()
    send(bytes - 1)
    outbox.append(bytesOf(1))
    setPressure(pressure)
    expect([outbox.isFull(), pool.waiters.has(outbox)]).toEqual([isFull, isWaiter])
    outbox.flush()
    outbox.close()
    expect(outbox.isFull()).toBe(false)
  })

  test.each([
    ['full', LARGE / 2],
    ['overdrawn', SMALL / 2],
  ])(
    'under the pressure %s, a turn takes small deliveries up to %i bytes, and resumes after the write',
    (pressure, bytes) => {
      const { outbox, setPressure, accept, client } = start({ writeNow: (_buffer, count) => count })
      setPressure(pressure)
      outbox.append(bytesOf(bytes))
      expect(outbox.hasCapacity()).toBe(true)
      outbox.append(bytesOf(1))
      expect(outbox.hasCapacity()).toBe(false)
      outbox.flush()
      accept()
      expect(client.drains).toBe(1)
    },
  )

  test.each([
    ['overdrawn', 0, 65_535, true],
    ['full', 16 * MIB - 1, 65_536, false],
    ['full', 16 * MIB, 65_536, true],
    ['overdrawn', 16 * MIB, 65_536, false],
    ['full', LARGE, undefined, true],
    ['full', MIB, undefined, false],
  ])('under the pressure %s, a client that has read %i bytes gets %s more: %s', (pressure, read, next, hasCapacity) => {
    const { outbox, pool, send, accept, setPressure } = start()
    send(read)
    accept()
    setPressure(pressure)
    expect(outbox.hasCapacity(next && sizeEstimateOf(next))).toBe(hasCapacity)
    expect(pool.waiters.has(outbox)).toBe(!hasCapacity)
  })
})

describe('stalls', () => {
  test('output above a small buffer is stalled until the client accepts some, however much is added', () => {
    const { outbox, send, accept } = start()
    send(SMALL)
    expect([outbox.stalledMs(0), outbox.stalledMs(10)]).toEqual([0, 0])
    send(1)
    expect([outbox.stalledMs(20), outbox.stalledMs(30)]).toEqual([0, 10])
    send(MIB)
    expect(outbox.stalledMs(40)).toBe(20)
    accept(1)
    expect([outbox.stalledMs(50), outbox.stalledMs(60)]).toEqual([0, 10])
  })

  test('a held body is stalled until a part of it is sent or released, whatever heartbeats the client accepts', () => {
    const { outbox, send, accept } = start()
    const [first, second] = [Buffer.alloc(10), Buffer.alloc(20)]
    for (const body of [first, second]) outbox.holdBody(body)
    send(SMALL)
    expect([outbox.stalledMs(0), outbox.unsentBytes]).toEqual([0, SMALL + 30])
    accept()
    send(SMALL)
    expect(outbox.stalledMs(10)).toBe(10)
    accept()
    outbox.appendView(first)
    outbox.releaseBody(first)
    expect([outbox.stalledMs(20), outbox.stalledMs(30), outbox.unsentBytes]).toEqual([0, 10, 30])
  })
})

test('a consumer at full speed gets the deliveries of a read in one write', () => {
  const { outbox, writes, accept, heldBytes } = start()
  const deliver = () => {
    for (let count = 0; count < 256; count += 1) outbox.append(bytesOf(1_100))
    outbox.flush()
    accept()
    return writes.splice(0).length
  }
  expect(deliver(), 'writes in the first turn').toBe(2)
  expect(deliver(), 'writes in the next turn').toBe(1)
  expect(heldBytes()).toBe(0)
})

test('slow clients hold at most four buffers of the bulk size', () => {
  const { pool } = start()
  const lease = pool.account.lease('output')
  const taken = []
  while (pool.hasBulkBuffer) taken.push(pool.take(BULK, lease))
  expect(taken).toHaveLength(4)

  pool.giveBack(taken[0], lease)
  expect(pool.hasBulkBuffer).toBe(true)
})

describe('the memory of large bodies', () => {
  test('a gathered write is charged with its parts, and its end resumes the outboxes that wait for memory', () => {
    const pending: (() => void)[] = []
    const { outbox, pool, heldBytes } = start({ writeAll: (_parts, _bytes, done) => pending.push(done) })
    const body = bytesOf(LARGE)
    const resumed: number[] = []
    pool.waiters.add({ resume: () => resumed.push(heldBytes()) })

    outbox.appendView(body.subarray(0, SMALL))
    outbox.appendView(body.subarray(SMALL))
    outbox.flush()
    expect(heldBytes()).toBeGreaterThan(LARGE)

    pending[0]()
    expect(resumed).toEqual([0])
  })

  test.each([
    ['full', false],
    ['overdrawn', true],
  ])(
    'under the pressure %s, a reader that gets smaller writes needs the memory of others: %s',
    (pressure, isNeeded) => {
      const { outbox, pool, setPressure } = start()
      setPressure(pressure)
      outbox.append(bytesOf(LARGE))
      expect([outbox.hasCapacity(), pool.isMemoryNeeded]).toEqual([false, isNeeded])
    },
  )

  test('releasing a held body frees its memory and counts as progress', () => {
    const { outbox, heldBytes } = start()
    const bodies = [bytesOf(LARGE), bytesOf(LARGE)]
    for (const body of bodies) outbox.holdBody(body)
    outbox.stalledMs(0)

    outbox.releaseBody(bodies[0])

    expect(heldBytes()).toBe(LARGE)
    expect(outbox.stalledMs(1_000)).toBe(0)
  })

  test.each([
    [LARGE - 1, true],
    [LARGE + 1, false],
  ])("under pressure, a delivery of %i bytes fits its vhost's reserve: %s", (bytes, fits) => {
    const { outbox, pool, setPressure } = start()
    outbox.chargeTo({ lease: (use) => pool.account.lease(use), vhost: { unusedReserveBytes: () => LARGE } })
    setPressure('overdrawn')

    expect(outbox.hasCapacity({ estimateNextBytes: () => bytes })).toBe(fits)
  })
})

describe('a consumer at full speed', () => {
  test('it can still reserve more than a bulk buffer', () => {
    const { outbox, send } = start()
    send(LARGE)

    outbox.reserve(BULK + 1)

    expect(outbox.buffer.length).toBeGreaterThan(BULK)
  })

  test('it gets no bulk buffer while the share is used up', () => {
    const { outbox, send, setPressure } = start()
    send(LARGE)
    setPressure('full')

    outbox.reserve(1)

    expect(outbox.buffer.length).toBeLessThan(BULK)
  })

  test('bulk buffers are reused, and never confused with buffers of other sizes', () => {
    const { pool } = start()
    const lease = pool.account.lease('output')
    const bulk = pool.take(BULK, lease)
    pool.giveBack(bulk, lease)

    const larger = pool.take(BULK + 1, lease)
    pool.giveBack(larger, lease)

    expect(larger.length).toBeGreaterThan(BULK)
    expect(pool.take(BULK, lease) === bulk).toBe(true)
  })
})

test("buffered output moves to the account of the client's vhost", () => {
  const { outbox, pool, heldBytes } = start()
  const account = pool.account.node.open()
  outbox.append(bytesOf(1))

  outbox.chargeTo(account)

  expect(heldBytes()).toBe(0)
  expect(account.bytesOf('output')).toBe(SMALL)
})
