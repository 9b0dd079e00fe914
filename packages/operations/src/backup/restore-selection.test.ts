import { COMMIT_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { restoreSelection } from './restore-selection.ts'

test.each([
  [{ queue: 'q' }, [expect.stringContaining(`Use --queue ${COMMIT_QUEUE}`)]],
  [{ queuePattern: '.' }, []],
  [{ vhost: '/' }, []],
  [{ vhost: 'other', queue: 'q' }, []],
])('a restore warns only if it omits the staged messages of a selected vhost: %j', (filters, expected) => {
  const queues = [
    { vhost: '/', name: 'q' },
    { vhost: '/', name: COMMIT_QUEUE },
    { vhost: 'other', name: 'q' },
  ]
  const catalog = { vhosts: ['/', 'other'], queues, partitions: [], routes: [] }
  const warnings: string[] = []
  restoreSelection({}, catalog, filters).value.warnOfWaitingMessages((text) => warnings.push(text))
  expect(warnings).toEqual(expected)
})
