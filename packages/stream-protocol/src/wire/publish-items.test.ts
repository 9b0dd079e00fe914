import { SUB_BATCH_PLAIN_BYTES_MAX } from '@warren/codec'
import { encodeFields, sized, u8, u16, u32, u64 } from '@warren/testkit/streams'
import { describe, expect, test } from 'vitest'
import { PublishItems } from './publish-items.ts'

const MESSAGE_BYTES_MAX = 2_000_000
/** A publishing id and a message size. Version 2 adds the length of a filter value. */
const V1_HEAD_BYTES = 8 + 4
const V2_HEAD_BYTES = V1_HEAD_BYTES + 2

/** The frame has `moreBytes` after the fields. */
function itemsOf(fields, { version = 1, moreBytes = 0, items = new PublishItems(MESSAGE_BYTES_MAX) } = {}) {
  const bytes = encodeFields(...fields)
  items.open(0, version, bytes.length + moreBytes)
  items.beginPart(Buffer.concat([bytes], items.partBytes), 0)
  return items
}

test.each([
  [1, []],
  [2, [u16(-1)]],
])('an item of version %i without a filter value does not inherit one', (version, filter) => {
  const items = itemsOf([u64(1), 'red', sized('m')], { version: 2 })
  items.next()
  items.endPart()

  itemsOf([u64(2), ...filter, sized('m')], { version, items }).next()

  expect(items).toMatchObject({ count: 1, filterStart: -1, filterEnd: -1 })
})

test('the length of a filter value is a signed 16-bit number', () => {
  const withFilter = (bytes) => itemsOf([u64(1), 'f'.repeat(bytes), sized('m')], { version: 2 }).next()

  expect(withFilter(32_767)).toBe(true)
  expect(() => withFilter(32_768)).toThrow('a length is negative')
})

test('an item that is put back belongs to the next part', () => {
  const items = itemsOf([u64(1), sized('a'), u64(2), sized('bc')])
  items.next()
  items.next()

  items.putBack()
  items.rewind()

  expect(items.next()).toBe(true)
  expect(items.next()).toBe(false)
  expect(items.count).toBe(1)
  expect(items.endPart()).toBe(V1_HEAD_BYTES + 'a'.length)
  expect(items.partBytes).toBe(V1_HEAD_BYTES + 'bc'.length)
})

describe.each([
  ['message', [u64(1)], MESSAGE_BYTES_MAX],
  ['sub-batch', [u64(1), u8(0x80), u16(1), u32(0)], SUB_BATCH_PLAIN_BYTES_MAX],
])('a %s that exceeds a part', (kind, head, max) => {
  test('gets a part of its own size', () => {
    const items = itemsOf([...head, u32(max)], { moreBytes: max })

    expect(items.next()).toBe(false)
    items.endPart()

    expect(items.partBytes).toBe(items.restBytes)
  })

  test('is refused above its limit, before its data has arrived', () => {
    const items = itemsOf([...head, u32(max + 1)], { moreBytes: max + 1 })

    expect(() => items.next()).toThrow(`${kind} of ${max + 1} bytes exceeds`)
  })
})

test.each([
  ['filter length', [u64(2), u8(0xff)]],
  ['entry header', [u64(2), '', u8(0)]],
  ['sub-batch header', [u64(2), '', u8(0x80), u16(1), u32(0)]],
])('a part that ends within a %s does not read the bytes after it', (_, fields) => {
  const items = new PublishItems(10)
  items.open(0, 2, 1_100_000)
  const tail = encodeFields(...fields)
  const head = encodeFields(u64(1), '', u32(items.partBytes - V2_HEAD_BYTES - tail.length))
  items.beginPart(
    Buffer.concat([Buffer.concat([head], items.partBytes - tail.length), tail, Buffer.alloc(20, 0x7f)]),
    0,
  )

  expect(items.next()).toBe(true)
  expect(items.next()).toBe(false)
})

test('an entry that exceeds its part can be refused by its announced size', () => {
  const items = new PublishItems(MESSAGE_BYTES_MAX, (bytes) => `${bytes} bytes never fit`)

  itemsOf([u64(1), u32(1_500_000)], { items, moreBytes: 1_500_000 })

  expect(() => items.next()).toThrow('1500000 bytes never fit')
})
