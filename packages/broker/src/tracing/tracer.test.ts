import { plainToTable } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { writeHead } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { QueueTraces } from './queue-traces.ts'
import { readTraceContext } from './trace-context.ts'
import { tracePublish } from './traced-publish.ts'
import { Tracer } from './tracer.ts'

const PARENT = 'b'.repeat(16)
const SAMPLED = { traceparent: `00-${'a'.repeat(32)}-${PARENT}-01` }
const record = { vhost: '/', name: 'q', settings: { traceSamplingRate: 1 } }

function open(clock = new ManualTime()) {
  const spans = []
  const sink = { take: (span) => spans.push(span), lost: vi.fn() }
  const tracer = new Tracer({ clock, random: { next: () => 0, below: () => 7 }, sink })
  return { tracer, spans, sink, time: clock }
}

/** Reserves all space for remembered messages, and returns how much was free. */
function fill(tracer) {
  let count = 0
  while (count < 100_000 && tracer.remember()) count += 1
  return count
}

test.each([
  ['keeps the fractions that the wall clock drops', 5_000, 5_000.5],
  ['follows a clock that is set forward', 9_000, 9_000],
  ['follows a clock that is set back', 1_000, 1_000],
])('the time of spans %s', (_, wallMs, expectedMs) => {
  const clock = { nowMs: () => 10, wallMs: () => 5_000 }
  const { tracer } = open(clock)
  tracer.nowMs()

  Object.assign(clock, { nowMs: () => 10.5, wallMs: () => wallMs })

  expect(tracer.nowMs()).toBe(expectedMs)
})

test('a rate of 0 samples nothing', () => {
  expect(open().tracer.sample([], 0)).toBeUndefined()
})

test('a span never ends before its start', () => {
  const { tracer, spans } = open()

  tracer.finishSpan({ startMs: 5, endMs: 3 })

  expect(spans).toEqual([{ startMs: 5, endMs: 5 }])
})

describe('the span of a publish', () => {
  function publish(tracer, headers, parts) {
    const facts = { source: messageOf('').source, start: 0, targets: [{ record }], connection: 'c' }
    const traced = tracePublish(tracer, plainToTable(headers), facts)
    traced.before({ expect() {}, partDone() {} }).expect(1, parts)
    return traced
  }

  test('is the root of a trace that the broker starts', () => {
    const { tracer, spans } = open()

    const { traceId, spanId } = readTraceContext(publish(tracer, {}, 0).ownHeaders)

    expect(spans).toMatchObject([{ traceId, spanId, parentId: undefined, kind: 'producer' }])
  })

  test("is a child of the client's span, and lasts until the last confirm", () => {
    const { tracer, spans, time } = open()
    const startMs = time.wallMs()
    const traced = publish(tracer, SAMPLED, 2)

    traced.partDone(1)
    time.advance(5)
    traced.partDone(1)

    expect(spans).toMatchObject([
      { parentId: PARENT, kind: 'internal', startMs, endMs: startMs + 5, problem: undefined },
    ])
    expect(spans[0].spanId).not.toBe(PARENT)
  })
})

describe('the spans of a queue', () => {
  /** The queue has one message, which arrived 10 ms ago. */
  function openQueue(headers = SAMPLED, isInMemory = true) {
    const opened = open()
    const arrivalMs = opened.time.wallMs() - 10
    const head = Buffer.alloc(64)
    writeHead(head, 0, 0, 0, 0, arrivalMs, 0)
    const buffer = Buffer.concat([head, messageOf('', { headers }).source])
    const located = { buffer, recordStart: 0, contentStart: head.length }
    const traces = new QueueTraces(opened.tracer, { record }, { located, locate() {}, isInMemory: () => isInMemory })
    const outcomes = () => opened.spans.map(({ name, attributes }) => attributes['warren.outcome'] ?? name)
    return { ...opened, traces, arrivalMs, outcomes }
  }

  test('alternate between waits and deliveries without gaps', () => {
    const { traces, time, spans, arrivalMs } = openQueue()

    traces.handedOut(1, 0, false, { to: 'first' })
    time.advance(10)
    traces.settled(1, 'requeue')
    time.advance(10)
    traces.handedOut(1, 0, true, { to: 'second' })
    time.advance(10)
    traces.ended(1, 0, 'acknowledged')

    expect(spans.map(({ name }) => name)).toEqual(['wait q', 'deliver q', 'wait q', 'deliver q'])
    // The stored arrival time is rounded down, so the first wait starts a millisecond after it.
    expect(spans.map(({ startMs }) => startMs - arrivalMs)).toEqual([1, 10, 20, 30])
    expect(spans.map(({ endMs }) => endMs - arrivalMs)).toEqual([10, 20, 30, 40])
    expect(spans.map(({ attributes }) => attributes.to)).toEqual([undefined, 'first', undefined, 'second'])
  })

  test.each([
    ['rejected', (traces) => traces.settled(1, 'discard')],
    ['acknowledged', (traces) => traces.ended(1, 0, 'acknowledged')],
    ['closed', (traces) => traces.close('closed')],
  ])('free the space of a redelivered message with the outcome %s', (outcome, end) => {
    const { traces, tracer, outcomes } = openQueue()
    traces.handedOut(1, 0, true, {})
    fill(tracer)
    traces.settled(1, 'requeue')
    traces.handedOut(1, 0, true, {})

    end(traces)

    expect(outcomes()).toEqual(['requeued', 'wait q', outcome])
    expect(fill(tracer)).toBe(1)
  })

  test.each([
    ['a purge', (traces) => traces.ended(1, 0, 'purged')],
    ['the end of tracing', (traces) => traces.close('closed')],
  ])('do not include %s for a requeued message', (_, end) => {
    const { traces, outcomes } = openQueue()
    traces.handedOut(1, 0, true, {})
    traces.settled(1, 'requeue')

    end(traces)

    expect(outcomes()).toEqual(['requeued'])
  })

  test.each([
    [true, ['overflow']],
    [false, []],
  ])('include an overflow only if the message is in memory: %s', (isInMemory, expected) => {
    const { traces, outcomes } = openQueue(SAMPLED, isInMemory)

    traces.ended(1, 0, 'overflow')

    expect(outcomes()).toEqual(expected)
  })

  test('omit a message that is not sampled', () => {
    const { traces, spans } = openQueue({})

    traces.handedOut(1, 0, false, {})
    traces.settled(1, 'requeue')
    traces.ended(1, 0, 'expired')

    expect(spans).toEqual([])
  })

  test('count a delivery as lost if no more messages can be remembered', () => {
    const { traces, tracer, sink, outcomes } = openQueue()
    fill(tracer)
    sink.lost = vi.fn()

    traces.handedOut(1, 0, false, {})
    traces.ended(1, 0, 'acknowledged')

    expect(outcomes()).toEqual(['wait q'])
    expect(sink.lost).toHaveBeenCalledOnce()
  })
})
