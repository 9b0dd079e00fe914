import { Turn } from '@warren/broker'
import { ManualTime } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { PendingRejections, RejectedMessages } from './rejected-messages.ts'

/** `steps` has the results of the next lookups. After those, each message is found at once. */
function setUp(...steps: string[]) {
  const time = new ManualTime()
  const lookup = {
    workBytes: 0,
    step: (offset) => steps.shift() ?? { offset },
    forgetMessage: vi.fn(),
    close: vi.fn(),
  }
  const published = []
  const ended = []
  const host = {
    isBusy: false,
    publish({ offset }, reached, done, begun) {
      published.push({ offset, reached, done, begun })
      if (!host.isBusy) begun()
    },
    ended: (offset, outcome) => ended.push(`${offset} ${outcome}`),
  }
  const createLookup = (readable) => Object.assign(lookup, { readable })
  const rejections = new PendingRejections(createLookup, host, { turn: new Turn(time), timers: time })
  /** Lets `ms` and a turn pass, and returns the offsets of all attempts so far. */
  const attempts = (ms = 0): number[] => {
    time.advance(ms)
    time.step()
    return published.map(({ offset }) => offset)
  }
  const add = (...offsets: number[]): void => {
    for (const offset of offsets) rejections.add(offset)
  }
  return { time, host, lookup, published, ended, rejections, attempts, add }
}

test.each([undefined, { name: 'g' }])(
  'a message of the group %j needs no dead-lettering, and none ends after closing',
  (group) => {
    const time = new ManualTime()
    const rejected = new RejectedMessages({ clock: time, timers: time })
    const ended = vi.fn()
    rejected.publish({}, {}, group, new Set(), ended, () => {})
    rejected.close()
    rejected.publish({}, {}, group, new Set(), ended, () => {})
    expect(ended.mock.calls).toEqual([[true]])
  },
)

test('messages are read again in the order of their offsets, and each ends once', () => {
  const { lookup, published, ended, rejections, attempts, add } = setUp('reading', 'removed')
  add(2, 1, 3)
  expect([attempts(), rejections.size, lookup.forgetMessage.mock.calls.length]).toEqual([[2, 3], 2, 3])
  published[1].done(true)
  expect([ended, rejections.size, lookup.close.mock.calls]).toEqual([['1 removed', '3 deadLettered'], 1, []])
})

test('no message is read while an earlier one waits for its turn', () => {
  const { host, published, attempts, add } = setUp()
  host.isBusy = true
  add(1, 2)
  expect(attempts()).toEqual([1])
  expect(attempts(1_000)).toEqual([1])

  published[0].begun()
  expect(attempts()).toEqual([1, 2])
})

test('a failed attempt is repeated after a second, without the queues that it has reached', () => {
  const { published, attempts, add } = setUp()
  add(1)
  attempts()
  published[0].done(false)
  expect([attempts(999), attempts(1)]).toEqual([[1], [1, 1]])
  expect(published[1].reached).toBe(published[0].reached)
})

test('a turn reads 512 KiB, and the rest follows in the next turns', () => {
  const { lookup, attempts, add } = setUp()
  lookup.workBytes = 256 * 1024 - 256
  add(1, 2, 3)
  expect([attempts(), attempts()]).toEqual([
    [1, 2],
    [1, 2, 3],
  ])
})

test('a message that cannot be read waits without a limit while the feed runs', () => {
  const { lookup, ended, attempts, add } = setUp('idle')
  add(1)
  expect([attempts(), attempts(60_000), ended]).toEqual([[], [], []])
  lookup.readable()
  expect(attempts()).toEqual([1])
})

test('after a stop the reader is closed, and a failed attempt is the last', () => {
  const { time, lookup, published, ended, rejections, attempts, add } = setUp()
  add(1)
  attempts()
  rejections.stop()
  attempts()
  published[0].done(false)
  expect([ended, lookup.close.mock.calls.length, time.pendingTimers]).toEqual([['1 abandoned'], 1, 0])
})

test('after a stop, unreadable messages are abandoned 5 s after the last one was read', () => {
  const { lookup, ended, rejections, attempts, add } = setUp('idle', 'removed', 'idle', 'idle')
  add(1, 2)
  rejections.stop()
  attempts()
  lookup.readable()
  attempts(4000)
  expect([attempts(4999), ended.splice(0), lookup.close.mock.calls.length]).toEqual([[], ['1 removed'], 0])
  expect([attempts(1), ended.splice(0), lookup.close.mock.calls.length]).toEqual([[], ['2 abandoned'], 1])
  add(3)
  attempts()
  expect([attempts(5000), ended]).toEqual([[], ['3 abandoned']])
})
