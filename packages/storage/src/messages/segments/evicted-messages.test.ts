import { HEAD_ARRIVED, MESSAGE_HEAD_BYTES_MIN, NO_TTL, writeHead } from '@warren/kernel'
import { expect, test } from 'vitest'
import { EvictedMessages, liveState, STATE_LIVE } from './evicted-messages.ts'

interface Facts {
  readonly offset: number
  readonly isShared: boolean
  readonly flags: number
  readonly priority: number
  readonly arrivalMs: number
}

const NOW_MS = 1_800_000_000_000
const COUNT = 300

function gather(all: readonly Facts[]): EvictedMessages {
  const messages = new EvictedMessages(all.length)
  const head = Buffer.alloc(MESSAGE_HEAD_BYTES_MIN)
  for (const { offset, isShared, flags, priority, arrivalMs } of all) {
    writeHead(head, 0, HEAD_ARRIVED, priority, 0, arrivalMs, NO_TTL)
    messages.add(offset, Number(isShared), flags, head, 0, 40 + (offset % 100))
  }
  return messages.end()
}

function told(messages: EvictedMessages): readonly Facts[] {
  return Array.from({ length: messages.size }, (_, i) => {
    const head = { arrivalMs: 0, ttlMs: 0, priority: 0, flags: 0 }
    messages.read(i, head)
    expect(head.ttlMs).toBe(NO_TTL)
    expect(messages.recordBytesAt(i)).toBe(40 + (messages.offsetAt(i) % 100))
    const { arrivalMs, priority, flags } = head
    return { offset: messages.offsetAt(i), isShared: messages.stateAt(i) !== STATE_LIVE, flags, priority, arrivalMs }
  })
}

const KINDS: Readonly<Record<string, (i: number) => Partial<Facts>>> = {
  'of one kind': () => ({}),
  'of many sizes': (i) => ({ offset: i * 100 + (i % 7) }),
  'with one that is larger': (i) => ({ offset: i * 100 + (i > 200 ? 8 : 0) }),
  'of weeks': (i) => ({ arrivalMs: NOW_MS + i * 1_000_000 }),
  'of years': (i) => ({ arrivalMs: NOW_MS - i * 1_000_000_000 }),
  'of many priorities, some of them shared or numbered': (i) => ({
    priority: i % 3,
    flags: i % 2,
    isShared: i % 5 === 0,
  }),
}

test.each(Object.keys(KINDS))('messages %s are what they were', (kind) => {
  const all = Array.from({ length: COUNT }, (_, i) => ({
    offset: i * 100,
    isShared: false,
    flags: 1,
    priority: 0,
    arrivalMs: NOW_MS + i,
    ...KINDS[kind]?.(i),
  }))
  const messages = gather(all)
  expect(told(messages)).toEqual(all)
  for (const [i, { offset }] of all.entries())
    expect([messages.find(offset), messages.find(offset + 50)]).toEqual([i, -1])
  expect([messages.find(50), messages.find(COUNT * 100)]).toEqual([-1, -1])
  expect(told(messages.pick([3, 77, 299]))).toEqual([all[3], all[77], all[299]])
  messages.setState(9, 0)
  messages.setState(10, liveState(1))
  expect([8, 9, 10].map((i) => messages.stateAt(i) & STATE_LIVE)).toEqual([1, 0, 1])
})

function messagesWith(all: readonly { offset?: number; arrivalMs?: number; ttlMs?: number; recordBytes?: number }[]) {
  const messages = new EvictedMessages(all.length)
  const head = Buffer.alloc(32)
  for (const [i, { offset = i * 100, arrivalMs = NOW_MS, ttlMs = NO_TTL, recordBytes = 40 }] of all.entries()) {
    writeHead(head, 0, HEAD_ARRIVED, 0, 0, arrivalMs, ttlMs)
    messages.add(offset, 0, 0, head, 0, recordBytes)
  }
  return messages.end()
}

function headsOf(messages: EvictedMessages) {
  return Array.from({ length: messages.size }, (_, i) => {
    const head = { arrivalMs: 0, ttlMs: 0, priority: 0, flags: 0 }
    messages.read(i, head)
    return head
  })
}

test.each([1, 2 ** 16 - 1, 2 ** 16, 2 ** 32 - 1, 2 ** 32])('arrival times that span %i ms are preserved', (spanMs) => {
  const all = [NOW_MS + 1, NOW_MS + spanMs, NOW_MS].map((arrivalMs) => ({ arrivalMs }))

  expect(headsOf(messagesWith(all))).toMatchObject(all)
})

test('each message keeps its own TTL, or the lack of one', () => {
  const all = [NO_TTL, 0, 2 ** 40, NO_TTL].map((ttlMs) => ({ ttlMs }))

  expect(headsOf(messagesWith(all))).toMatchObject(all)
})

test.each([65_535, 65_536])('a record size of %i bytes is preserved among smaller ones', (bytes) => {
  const messages = messagesWith([40, bytes, 50].map((recordBytes) => ({ recordBytes })))

  expect([0, 1, 2].map((i) => messages.recordBytesAt(i))).toEqual([40, bytes, 50])
})

test.each([[[300]], [[300, 400, 500]], [[300, 340, 500, 720, 800, 990]]])(
  'messages at the offsets %j are found in reverse order, and nothing is found elsewhere',
  (offsets) => {
    const messages = messagesWith(offsets.map((offset) => ({ offset })))

    for (const offset of offsets.toReversed()) expect(messages.find(offset)).toBe(offsets.indexOf(offset))
    for (const offset of [0, 350, 1000]) expect(messages.find(offset)).toBe(-1)
  },
)

test('a new state replaces the earlier state of a message', () => {
  const messages = messagesWith([{}])

  messages.setState(0, liveState(1))
  messages.setState(0, STATE_LIVE)

  expect(messages.stateAt(0)).toBe(STATE_LIVE)
})
