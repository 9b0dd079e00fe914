import type { JobFacts } from '@warren/operations/types'
import { expect, test } from 'vitest'
import { placeOf, progressText } from './move-text.ts'

test('a job shows its progress and its failure reason', () => {
  const job: JobFacts = {
    id: '1@a',
    kind: 'move',
    vhost: '/',
    queue: 'dead',
    to: { kind: 'origin' },
    copy: false,
    user: 'anna',
    state: 'failed',
    reason: 'another node leads the queue',
    done: 1200,
    failed: 3,
    skipped: 0,
    total: 5000,
    rate: 40,
    started: 0,
    ended: 1,
  }
  expect(progressText(job)).toBe('1,200 of 5,000, 3 requeued, another node leads the queue')
  expect([placeOf(job), placeOf({ to: { kind: 'queue', name: 'q' } })]).toEqual(['original queue', 'queue q'])
})
