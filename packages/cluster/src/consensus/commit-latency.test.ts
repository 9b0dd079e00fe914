import type { Entry } from '@warren/raft'
import { expect, test } from 'vitest'
import { CommitLatency } from './commit-latency.ts'

const upTo = (index: number): readonly Entry[] => [{ index, term: 1, kind: 'noop' } as unknown as Entry]

test('the time from the log to the majority is that of one entry after the other', () => {
  const pace = new CommitLatency()
  pace.note({ entries: upTo(5), committed: [] }, 100)
  pace.note({ entries: upTo(7), committed: upTo(4) }, 103)
  expect(pace.latencyMs).toBe(0)
  pace.note({ entries: [], committed: upTo(6) }, 108)
  expect(pace.latencyMs).toBe(8)
  pace.note({ entries: upTo(8), committed: upTo(7) }, 200)
  pace.note({ entries: [], committed: upTo(8) }, 202)
  expect(pace.latencyMs).toBe(2)
})
