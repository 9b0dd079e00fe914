import { expect, test } from 'vitest'
import { contentOf, messageOf } from '../../../../test-support/queue-fakes.ts'
import { headAndContent, placed, ranges, record, u8, u16, u32, u64 } from '../../../../test-support/wire-records.ts'
import * as mirror from './mirror-codec.ts'
import * as peer from './peer-codec.ts'
import { isWellFormed } from './record-layout.ts'
import { KIND_PRODUCE, KIND_PRODUCED } from './resend-codec.ts'

const HEADER = Buffer.concat([u64(7), u32(2)])
const CONTENT = contentOf()
const MESSAGE = headAndContent(messageOf(CONTENT))
/** The lowest index whose successor is not a safe integer. */
const TOO_HIGH = Number.MAX_SAFE_INTEGER

const publish = (message) => record(peer.KIND_PUBLISH, u64(1), u16(1), u64(7), message)
const deliver = (flags, ...rest) => record(peer.KIND_DELIVER, u32(1), u64(5), u8(flags), ...rest)
const produce = (sequence) => record(KIND_PRODUCE, HEADER, u32(1), u64(sequence), u32(2), u8(0), MESSAGE)
const replicated = (index, ...fields) => record(mirror.KIND_MIRROR_MESSAGE, HEADER, u64(index), ...fields, MESSAGE)
const HEAD = MESSAGE.subarray(0, MESSAGE.length - CONTENT.length)
const reference = (flags) =>
  record(mirror.KIND_MIRROR_MESSAGE, HEADER, u64(5), u8(flags | mirror.MIRROR_REFERENCE), u32(1), u64(1), u32(9), HEAD)
const settle = (...all) => record(peer.KIND_SETTLE, u64(7), u8(0), ranges(...all))
const accepts = (received) => isWellFormed(received.kind, ...placed(received))

test.each([
  ['a publish', publish(MESSAGE)],
  ['a delivery', deliver(0, CONTENT)],
  ['a delivery from the replica', deliver(peer.DELIVER_FROM_REPLICA, u32(9))],
  ['a replicated message', replicated(5, u8(0))],
  ['a numbered message', replicated(5, u8(mirror.MIRROR_NUMBERED), u32(1), u64(1))],
  ['a reference', reference(mirror.MIRROR_NUMBERED)],
  ['a request for a new session', record(mirror.KIND_MIRROR_RESTART, HEADER, u64(1))],
  ['a resent publish', produce(1)],
  ['the error of a get', record(peer.KIND_GOT_REPLY, HEADER, u8(1))],
  ['a settlement', settle([1, 2], [5, 1])],
  ['the answer to resent publishes', record(KIND_PRODUCED, HEADER, u8(0), ranges([1, 2]))],
  ['the end of a slice', record(mirror.KIND_MIRROR_SLICE_END, HEADER, u8(1))],
  ['requeue notes', record(mirror.KIND_MIRROR_REQUEUES, HEADER, u64(1), u64(1), u64(1), u32(0))],
  ['the acknowledgement of a slice', record(mirror.KIND_MIRROR_FILL_ACK, HEADER, u64(1))],
  ['an acknowledgement', record(mirror.KIND_MIRROR_ACK, HEADER, u64(1), u64(5))],
  ['a request', record(peer.KIND_CONSUME, HEADER)],
  ['a request for a session', record(mirror.KIND_MIRROR_WAKE, HEADER)],
])('the record of %s may be extended, but not truncated', (_, { kind, body }) => {
  const lengths = [...body.keys()]

  expect(accepts(record(kind, body))).toBe(true)
  expect(accepts(record(kind, body, Buffer.alloc(9, 1)))).toBe(true)
  expect(lengths.filter((length) => accepts(record(kind, body.subarray(0, length))))).toEqual([])
})

test.each([
  ['an index that is too high', replicated(TOO_HIGH, u8(0))],
  ['a reference without a number', reference(0)],
  ['a sequence that is too high', produce(TOO_HIGH)],
  ['a range that ends too high', settle([TOO_HIGH - 5, 5])],
  ['more settlements than a node can hold', settle([1, 2 ** 24], [2 ** 25, 1])],
  [
    'a head that announces more than the record has',
    publish(headAndContent(Object.assign(messageOf(), { bodyBytes: MESSAGE.length + 1 }))),
  ],
])('a record with %s is malformed', (_, received) => {
  expect(accepts(received)).toBe(false)
})

test.each([
  ['of an unknown kind', record(200)],
  ['with the most settlements', settle([1, 2 ** 24])],
])('a record %s passes', (_, received) => {
  expect(accepts(received)).toBe(true)
})

test('the message of a get must be complete', () => {
  const { kind, body } = record(peer.KIND_GOT_REPLY, HEADER, u8(0), u8(peer.GOT_MESSAGE), u64(5), u32(0), CONTENT)

  expect(accepts(record(kind, body))).toBe(true)
  expect(accepts(record(kind, body.subarray(0, -1)))).toBe(false)
})

test('the reply to a get from an empty queue must include its flags', () => {
  const { kind, body } = record(peer.KIND_GOT_REPLY, HEADER, u8(peer.STATUS_OK), u8(0))

  expect(isWellFormed(kind, body, 0, body.length)).toBe(true)
  expect(isWellFormed(kind, body, 0, body.length - 1), 'the flags lie beyond the record').toBe(false)
})
