import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { scanStream } from './browse-stream.ts'

test('a backward search jumps over the offsets that a promotion has skipped (OFFSETGAP-2)', async () => {
  const gapEnd = 10 ** 12
  const starts = []
  const stream = {
    kind: 'stream',
    record: { name: 's' },
    status: (done) => done(ok({ firstOffset: 0, committed: { endOffset: gapEnd + 5, gaps: [[30, gapEnd]] } })),
    openReader(from) {
      starts.push(from)
      return { nextOffset: gapEnd + 5, close() {} }
    },
  }
  const query = { isBackwards: true, from: gapEnd - 1, count: 10 }
  await scanStream({ app: { streams: { queue: () => stream } } }, stream.record, query)

  expect(starts[0]).toBe(20)
})
