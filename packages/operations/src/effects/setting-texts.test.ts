import { expect, test } from 'vitest'
import { settingTexts } from './setting-texts.ts'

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
  expect(settingTexts(change({}, settings), String)).toEqual([added])
  expect(settingTexts(change(settings, {}), String)).toEqual([removed])
  expect(settingTexts(change(settings, settings), String)).toEqual([])
})

test.each([{ type: 'classic' }, { groupKey: 'id' }])('a change to %j does not announce two priorities', (after) => {
  expect(settingTexts(change({ hasStrictPriorities: true }, after), String)).not.toContain('has two priorities')
})

test('replicas that only swap roles are neither added nor dropped', () => {
  const before = { leader: 'a', mirrors: ['b', 'c', 'd'], settings: {} }
  const after = { leader: 'b', mirrors: ['a', 'c', 'e'], settings: {} }

  expect(settingTexts({ before, after }, String)).toEqual([
    'moves the leader to b',
    'adds a mirror on e',
    'drops the mirror on d',
  ])
})
