import { LANE_PREFIX_BYTES } from '@warren/cluster'
import { describe, expect, test } from 'vitest'
import {
  batchOf,
  countingPool,
  headAndContent,
  messageOf,
  record,
  recordsOf,
  u8,
  u64,
} from '../../../../test-support/wire-records.ts'
import { BatchWriter, type DeferredRecord } from './batch-writer.ts'
import { KIND_FRAGMENT, KIND_HISTORY } from './peer-codec.ts'

const KIND = 99
const KIB = 1024
const FRAGMENT_BYTES = 64 * KIB - 8
/** The bytes in front of the first record of a batch. */
const FRONT_BYTES = LANE_PREFIX_BYTES + 9

/** Bytes that differ from those at any nearby offset. */
const varied = (bytes: number) => Buffer.alloc(bytes, 'abcdefghijklmnopqrstuvw')

function open({ defers = true } = {}) {
  const buffers = countingPool()
  const batches: Buffer[] = []
  const deferred: DeferredRecord[] = []
  const send = (batch: Buffer): void => void batches.push(batch)
  const writer = new BatchWriter(buffers, send, defers ? { defer: (large) => deferred.push(large), send } : undefined)
  writer.setSessions(3, 4)
  function write(front: Buffer, content?: Buffer): void {
    writer.begin(KIND, front.length + (content?.length ?? 0), content?.length)
    front.copy(writer.buffer, writer.offset)
    if (content === undefined) writer.end()
    else writer.endWithContent(content, 0, content.length)
  }
  const received = () => batches.map((batch) => batch.subarray(LANE_PREFIX_BYTES))
  return { buffers, batches, deferred, writer, write, received }
}

/** The total, offset and size of each fragment, and whether the fragments add up to a record with `body`. */
function fragmentsOf(batches: readonly Buffer[], body: Buffer) {
  const bodies = batches.flatMap(recordsOf).flatMap((each) => (each.kind === KIND_FRAGMENT ? [each.body] : []))
  return {
    extents: bodies.map((each) => [each.readUInt32BE(0), each.readUInt32BE(4), each.length - 8]),
    isWhole: Buffer.concat(bodies.map((each) => each.subarray(8))).equals(Buffer.concat([u8(KIND), body])),
  }
}

test('records share a batch until it is sealed, and an empty batch is not emitted', () => {
  const { writer, write, received } = open()
  writer.seal()
  write(u8(1))
  write(u8(2), u8(3))
  writer.seal()
  writer.seal()
  writer.greet(8)
  expect(received()).toEqual([
    batchOf(3, 4, record(KIND, u8(1)), record(KIND, u8(2), u8(3))),
    batchOf(3, 4, record(KIND_HISTORY, u64(8))),
  ])
})

test('the unsent records of a session do not reach the next one', () => {
  const { writer, write, received } = open()
  write(u8(1))
  writer.setSessions(5, 6)
  write(u8(2))
  writer.seal()
  expect(received()).toEqual([batchOf(5, 6, record(KIND, u8(2)))])
})

describe.each(['end', 'endWithContent', 'endWithMessage'])('a record completed by %s', (ending) => {
  /** Returns the body. */
  function writeOf({ writer, write }: ReturnType<typeof open>, bodyBytes: number): Buffer {
    if (ending === 'endWithMessage') {
      const message = messageOf(varied(bodyBytes - messageOf('').recordBytes))
      writer.begin(KIND, bodyBytes, message.bodyBytes)
      writer.endWithMessage(message, writer.offset)
      return headAndContent(message)
    }
    const body = varied(bodyBytes)
    if (ending === 'end') write(body)
    else write(body.subarray(0, 10), body.subarray(10))
    return body
  }

  test('emits the batch before the end of the turn only if it does not fit in the slab', () => {
    const opened = open()
    for (let count = 0; count < 3; count += 1) writeOf(opened, 64 * KIB)
    expect(opened.batches).toEqual([])

    writeOf(opened, 64 * KIB)
    expect(opened.batches.map(({ length }) => length)).toEqual([FRONT_BYTES + 3 * (5 + 64 * KIB)])
  })

  test('is sent whole with a body of 64 KiB', () => {
    const opened = open()
    const body = writeOf(opened, 64 * KIB)
    opened.writer.seal()
    expect(opened.batches.flatMap(recordsOf).map((each) => [each.kind, each.body.equals(body)])).toEqual([[KIND, true]])
  })

  test.each([
    [64 * KIB + 1, 10],
    [2 * FRAGMENT_BYTES - 1, FRAGMENT_BYTES],
  ])('is sent in two fragments with a body of %i bytes', (bodyBytes, lastBytes) => {
    const opened = open()
    const body = writeOf(opened, bodyBytes)
    opened.writer.seal()
    const extents = [
      [bodyBytes + 1, 0, FRAGMENT_BYTES],
      [bodyBytes + 1, FRAGMENT_BYTES, lastBytes],
    ]
    expect(fragmentsOf(opened.batches, body)).toEqual({ extents, isWhole: true })
  })
})

test.each([FRAGMENT_BYTES - 2, FRAGMENT_BYTES - 1, FRAGMENT_BYTES, 2 * FRAGMENT_BYTES + 5])(
  'fragments join %i bytes of fields with the content that follows them',
  (frontBytes) => {
    const { writer, write, batches } = open()
    const body = varied(3 * FRAGMENT_BYTES)
    write(body.subarray(0, frontBytes), body.subarray(frontBytes))
    writer.seal()
    expect(fragmentsOf(batches, body).isWhole).toBe(true)
  },
)

test.each([
  { isSealed: true, spareBytes: 0, slabs: 1 },
  { isSealed: true, spareBytes: -1, slabs: 2 },
  { isSealed: false, spareBytes: 0, slabs: 1 },
  { isSealed: false, spareBytes: -1, slabs: 2 },
])('a record at the end of a slab arrives whole, and a full slab returns to the pool: %j', (row) => {
  const { writer, write, batches, buffers } = open()
  const sizes = [64 * KIB, 64 * KIB, 64 * KIB, 1000]
  for (const bytes of sizes) write(varied(bytes))
  if (row.isSealed) writer.seal()
  const usedBytes = (row.isSealed ? 2 : 1) * FRONT_BYTES + 5 * 5 + 3 * 64 * KIB + 1000
  sizes.push(256 * KIB - usedBytes - row.spareBytes)
  write(varied(sizes[4]))
  writer.seal()
  expect(batches.flatMap(recordsOf).map(({ body }, at) => body.equals(varied(sizes[at])))).toEqual(Array(5).fill(true))
  expect(new Set(batches.map(({ buffer }) => buffer)).size).toBe(row.slabs)
  expect(batches.at(-1).byteOffset === 0).toBe(row.slabs === 2 || !row.isSealed)
  expect(buffers.pins).toBe(batches.length + 1)
})

describe('a record of more than 512 KiB', () => {
  test('follows the earlier records, is written on demand, and pins its content until then', () => {
    const { write, writer, batches, deferred, buffers, received } = open()
    const content = buffers.take(600 * KIB).fill('abcdefghijklmnopqrstuvw')
    write(u8(1))
    write(u8(2), content)
    expect(received()).toEqual([batchOf(3, 4, record(KIND, u8(1)))])
    expect(writer.buffer).toHaveLength(0)
    const left = []
    for (const [large] = deferred; large.bytesLeft() > 0 && left.length < 20; large.writeNext()) {
      left.push(large.bytesLeft())
    }
    expect(left).toEqual(Array.from({ length: 10 }, (_, at) => 600 * KIB + 2 - at * FRAGMENT_BYTES))
    expect(deferred[0].bytesLeft()).toBe(0)
    expect(fragmentsOf(batches, Buffer.concat([u8(2), content])).isWhole).toBe(true)
    expect(received().map((batch) => batch.subarray(0, 9))).toEqual(batches.map(() => batchOf(3, 4)))
    for (const buffer of [...batches, content]) buffers.unpin(buffer)
    expect(buffers.pins).toBe(1) // The writer's own slab.
  })

  test('without content is deferred too', () => {
    const { write, batches, deferred } = open()
    write(varied(512 * KIB))
    expect([batches, deferred.map((large) => large.bytesLeft())]).toEqual([[], [512 * KIB + 1]])
  })

  test.each([
    ['its content is valid only during the call', true, false, 512 * KIB],
    ['the writer has no lane to defer it', false, true, 512 * KIB],
    ['it is one byte smaller', true, true, 512 * KIB - 1],
  ])('is copied at once if %s', (_, defers, isPooled, bytes) => {
    const { write, writer, batches, deferred, buffers } = open({ defers })
    const content = isPooled ? buffers.take(bytes).fill('abc') : varied(bytes)
    write(Buffer.alloc(0), content)
    writer.seal()
    expect([deferred, fragmentsOf(batches, content).isWhole]).toEqual([[], true])
  })
})
