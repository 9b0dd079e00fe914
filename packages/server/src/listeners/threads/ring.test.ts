import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { SeededRandom } from '@warren/kernel'
import { expect, onTestFinished, test, vi } from 'vitest'
import { copyShared, createRing, RingReader, RingWriter } from './ring.ts'

const RING_BYTES = 1024
const SEEDS = Array.from({ length: 20 }, (_, index) => index + 1)

/** One entry for each byte, and one for each record without bytes, so that joined records compare equal. */
function entriesOf(id, kind, value, bytes) {
  const label = `${id} ${kind} ${value}`
  return bytes.length === 0 ? [label] : Array.from(bytes, (byte) => `${label} ${byte}`)
}

test.each(SEEDS)(
  'RING-1, RING-2: records survive wrapping, a full ring and the overflow of positions: seed %i',
  (seed) => {
    const random = new SeededRandom(seed)
    const memory = createRing(RING_BYTES, (seed % 2 === 0 ? 2 ** 31 : 0) - 4 * RING_BYTES)
    const [writer, reader] = [new RingWriter(memory), new RingReader(memory)]
    const [sent, received] = [[], []]
    const counts = { refused: 0, written: 0, taken: 0, published: 0 }

    function write() {
      const [id, kind, value] = [random.below(2), 1 + random.below(2), random.below(8) === 0 ? 7 : 0]
      const source = Buffer.alloc(3 + random.below(random.below(2) === 0 ? 20 : writer.recordBytesMax + 1))
      random.fill(source)
      const bytes = source.subarray(3)
      const isPut =
        bytes.length === 0 ? writer.put(id, kind, value) : writer.putBytes(id, kind, value, source, 3, bytes.length)
      if (isPut) sent.push(...entriesOf(id, kind, value, bytes))
      counts[isPut ? 'written' : 'refused'] += 1
    }
    const taker = {
      take(id, kind, value, start, bytes) {
        if (random.below(2) === 0) write() // The other thread runs at any moment.
        received.push(...entriesOf(id, kind, value, reader.bytes.subarray(start, start + bytes)))
        counts.taken += 1
      },
    }

    for (let step = 0; step < 600; step += 1) {
      const choice = random.below(10)
      if (choice < 6) write()
      else if (choice < 8) {
        writer.publish()
        counts.published = sent.length
      } else reader.read(taker, 1 + random.below(8), 1 + random.below(RING_BYTES))
      expect(received.length, 'only published records are read').toBeLessThanOrEqual(counts.published)
    }
    do writer.publish()
    while (reader.read(taker, 100, RING_BYTES))

    expect(received.join()).toBe(sent.join())
    expect(counts.refused, 'records that found the ring full').toBeGreaterThan(0)
    expect(counts.taken, 'some records were joined').toBeLessThan(counts.written)
  },
)

test('RING-3: a late wake-up for records that have been read does not cost the reader its next one', async () => {
  const memory = createRing(RING_BYTES)
  const [writer, reader] = [new RingWriter(memory), new RingReader(memory)]
  const { exchange, waitAsync } = Atomics
  const woken = Promise.withResolvers()
  onTestFinished(() => vi.restoreAllMocks())
  // The writer is preempted after it has stored its position, and continues just before the reader sleeps.
  vi.spyOn(Atomics, 'exchange').mockImplementationOnce((control, flag, value) => {
    vi.spyOn(Atomics, 'waitAsync').mockImplementationOnce((...values) => {
      exchange(control, flag, value)
      return waitAsync(...values)
    })
    expect(reader.read({ take() {} }, 10, RING_BYTES)).toBe(true)
    reader.whenReadable(() => woken.resolve('woken'))
    return 1
  })

  for (let i = 0; i < 2; i += 1) {
    writer.put(1, 1, i)
    writer.publish()
  }

  expect(await woken.promise).toBe('woken')
})

test('a writer on another thread blocks at a full ring, and neither side misses a wake-up', async () => {
  const count = 20_000
  const memory = createRing(RING_BYTES)
  const code = `import(${JSON.stringify(new URL('./ring.ts', import.meta.url))}).then(({ RingWriter }) => {
    const writer = new RingWriter(require('node:worker_threads').workerData)
    for (let i = 0; i < ${count}; i += 1) {
      while (!writer.put(1, 1, i)) writer.waitForSpace()
      if (i % 37 === 0) writer.publish()
    }
    writer.publish()
  })`
  const exited = once(new Worker(code, { eval: true, workerData: memory, execArgv: [] }), 'exit')
  const reader = new RingReader(memory)
  const values = []
  const taker = { take: (_id, _kind, value) => values.push(value) }
  while (values.length < count) {
    if (!reader.read(taker, 50, RING_BYTES)) await new Promise((resolve) => reader.whenReadable(resolve))
  }
  expect(values.findIndex((value, index) => value !== index)).toBe(-1)
  expect(await exited).toEqual([0])
})

test.each([0, 1, 48, 49, 5_000])('%i bytes are copied to shared memory, and nothing around them', (bytes) => {
  const source = Buffer.alloc(bytes + 20).subarray(5)
  new SeededRandom(bytes).fill(source)
  const target = Buffer.from(new SharedArrayBuffer(bytes + 4))
  copyShared(target, 2, source, 7, bytes)
  expect(Buffer.from(target)).toEqual(Buffer.concat([Buffer.alloc(2), source.subarray(7, 7 + bytes), Buffer.alloc(2)]))
})
