import { expect, test, vi } from 'vitest'
import { withSentTime } from './sent-time-sink.ts'

const CLOCK = { wallMs: () => 5_000 }

test('a sink that takes no stream entries still takes none', () => {
  expect(withSentTime({ deliver() {} }, CLOCK).deliverEntry).toBeUndefined()
})

test('a stream entry gets the annotation with the sent time, and keeps its offset', () => {
  const entry = Buffer.from('005375a00161', 'hex')
  const deliverEntry = vi.fn()

  withSentTime({ deliverEntry }, CLOCK).deliverEntry(1, false, entry, 0, entry.length, 42)

  const [, , source, start, end, offset] = deliverEntry.mock.calls[0]
  expect(source.toString('latin1', start, end)).toContain('x-opt-rabbitmq-sent-time')
  expect(offset).toBe(42)
})
