import { expect, test } from 'vitest'
import { trackerOf } from '../../../../../test-support/wire-records.ts'
import { RemotePublishes } from './remote-publishes.ts'

test.each([2, 16, 40])(
  'each of %i publishes is answered once, and the next session starts afresh (PEERCLIENT-1)',
  (count) => {
    const events = []
    const tracker = trackerOf(events)
    const publishes = new RemotePublishes()
    publishes.settle(publishes.add(tracker, 100), 1)
    const sequences = Array.from({ length: count }, (_, seqNo) => publishes.add(tracker, seqNo))
    publishes.settle(sequences[1], 1)
    publishes.settle(sequences[1], 1, { cause: 'leaderUnreachable' })
    expect(events.splice(0)).toEqual(['ack 100', 'ack 1'])
    expect(publishes.span).toBe(count)

    publishes.failAll({ cause: 'leaderUnreachable' })
    expect(events.splice(0)).toEqual(
      [...sequences.keys()].filter((seqNo) => seqNo !== 1).map((seqNo) => `nack ${seqNo}`),
    )

    publishes.settle(publishes.add(tracker, 200), 1)
    expect(events).toEqual(['ack 200'])
  },
)
