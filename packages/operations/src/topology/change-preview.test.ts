import { expect, test } from 'vitest'
import { queueEffects, queueLosses } from './change-preview.ts'

const BACKLOG = { messagesReady: 10, messageBytesReady: 100, consumers: 0 }
const FULL = 'is full, and refuses messages'

function change(before: object, after: object) {
  const record = (settings) => ({
    leader: 'a',
    mirrors: [],
    settings: { overflow: 'drop-head', values: {}, ...settings },
  })
  return { before: record(before), after: record(after) }
}

test.each([
  [{ messageTtlMs: 5 }, 'new messages expire after 5 ms', 'new messages do not expire'],
  [{ expiresMs: 5 }, 'is deleted after 5 ms without use', 'does not expire when unused'],
  [{ deadLetterExchange: 'dlx' }, 'dead-letters messages to dlx', 'has no dead-letter exchange'],
  [{ deadLetterExchange: '' }, 'dead-letters messages to the default exchange', 'has no dead-letter exchange'],
  [{ priorityMax: 5 }, 'orders messages by priority, up to 5', 'has no maximum priority'],
  [{ hasStrictPriorities: true }, 'orders messages by 32 strict priorities', 'has two priorities'],
  [{ groupKey: 'id' }, 'groups messages by id', 'has no message groups'],
  [{ singleActiveConsumer: true }, 'has a single active consumer', 'delivers to all consumers'],
])('%j is described when it is added or removed', (settings, added, removed) => {
  expect(queueEffects(change({}, settings), BACKLOG, String)).toEqual([added])
  expect(queueEffects(change(settings, {}), BACKLOG, String)).toEqual([removed])
  expect(queueEffects(change(settings, settings), BACKLOG, String)).toEqual([])
})

test.each([{ type: 'classic' }, { groupKey: 'id' }])('a change to %j does not announce two priorities', (after) => {
  expect(queueEffects(change({ hasStrictPriorities: true }, after), BACKLOG, String)).not.toContain(
    'has two priorities',
  )
})

test.each([
  [{ messagesMax: 7 }, ['drops 3 messages']],
  [{ messageBytesMax: 70 }, ['drops messages of 30 bytes']],
  [{ messagesMax: 10, messageBytesMax: 100 }, []],
  [{ overflow: 'reject-publish', messagesMax: 10 }, [FULL]],
  [{ overflow: 'reject-publish', messageBytesMax: 100 }, [FULL]],
  [{ overflow: 'reject-publish', messagesMax: 11, messageBytesMax: 101 }, []],
])('the limit %j on 10 messages of 100 bytes has the effects %j', (settings, effects) => {
  expect(queueEffects(change({}, settings), BACKLOG, String)).toEqual(effects)
})

test.each([
  [{ bytesMax: 5 }, 'removes the oldest segments beyond 5 bytes'],
  [{ ageMsMax: 5 }, 'removes the segments that are older than 5 ms'],
  [{ compactionKey: 'id' }, 'keeps only the latest message for each value of the header id'],
])('the retention %j is a loss only when it is new', (stream, loss) => {
  expect(queueLosses(change({}, { stream }), BACKLOG)).toEqual([loss])
  expect(queueLosses(change({ stream }, { stream }), BACKLOG)).toEqual([])
  expect(queueLosses(change({ stream }, {}), BACKLOG)).toEqual([])
})

test.each([
  [{ messagesMax: 7 }, undefined, ['may drop messages: the length of the queue is unknown']],
  [{ messagesMax: 7, overflow: 'reject-publish' }, BACKLOG, []],
  [{ expiresMs: 5, values: { expiresStrategy: 'when-empty' } }, BACKLOG, []],
  [{ expiresMs: 5 }, BACKLOG, ['is deleted with its messages after 5 ms without use']],
  [{ expiresMs: 5 }, undefined, ['is deleted with its messages after 5 ms without use']],
  [{ expiresMs: 5 }, { ...BACKLOG, consumers: 1 }, []],
  [{ expiresMs: 5 }, { ...BACKLOG, messagesReady: 0 }, []],
])('%j on a queue with the statistics %j has the losses %j', (settings, numbers, losses) => {
  expect(queueLosses(change({}, settings), numbers)).toEqual(losses)
})

test('replicas that only swap roles are neither added nor dropped', () => {
  const before = { leader: 'a', mirrors: ['b', 'c', 'd'], settings: {} }
  const after = { leader: 'b', mirrors: ['a', 'c', 'e'], settings: {} }

  expect(queueEffects({ before, after }, BACKLOG, String)).toEqual([
    'moves the leader to b',
    'adds a mirror on e',
    'drops the mirror on d',
  ])
})

test('the removal of an expiry strategy is a loss', () => {
  const removal = change({ expiresMs: 5, values: { expiresStrategy: 'dead-letter' } }, { expiresMs: 5 })

  expect(queueLosses(removal, BACKLOG)).toEqual(['is deleted with its messages after 5 ms without use'])
})
