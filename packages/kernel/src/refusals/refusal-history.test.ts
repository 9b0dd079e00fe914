import { expect, test } from 'vitest'
import { REFUSAL_ENTRIES_MAX, RefusalHistory } from './refusal-history.ts'

function open() {
  const clock = { now: 1_000, nowMs: () => 0, wallMs: () => clock.now }
  const history = new RefusalHistory(clock)
  const drop = (cause, vhost, name, more = {}) =>
    history.add({ cause, outcome: 'drop', queue: { vhost, name }, ...more })
  return { clock, history, drop, queues: () => [...history.entries()].map(({ queue }) => queue) }
}

test('REFUSALS-1: neither a frequent cause nor a busy vhost displaces the entries of others', () => {
  const { clock, history, drop, queues } = open()
  drop('diskHung', 'busy', 'rare')
  drop('messageExpired', 'quiet', 'own')
  for (let number = 0; number < 1_000; number += 1) {
    clock.now += 1
    drop('messageExpired', 'busy', `q${number}`)
  }
  drop('messageExpired', 'third', 'late')

  expect(queues()).toHaveLength(REFUSAL_ENTRIES_MAX + 1)
  expect(queues()).toEqual(expect.arrayContaining(['rare', 'own', 'late', 'q999']))
  expect(history.totalOf('messageExpired')).toBe(1_002)
})

test('REFUSALS-2: repetitions share an entry, which becomes the newest and has a limited text', () => {
  const { clock, history, drop, queues } = open()
  drop('maxLength', '/', 'first')
  drop('maxLength', '/', 'second')
  clock.now = 2_000
  drop('maxLength', '/', 'first', { count: 4, detail: 'x'.repeat(100_000) })

  expect(queues()).toEqual(['second', 'first'])
  const entry = [...history.entries()][1]
  expect(entry).toMatchObject({ count: 5, firstAtMs: 1_000, lastAtMs: 2_000 })
  expect(entry.detail).toHaveLength(300)
  expect([...history.counts()]).toEqual([{ cause: 'maxLength', vhost: '/', outcome: 'drop', count: 6 }])
})

test('REFUSALS-3: a flood within a millisecond is counted whole, and keeps no other vhost out of the list', () => {
  const { history, drop, queues } = open()
  for (let number = 0; number < 1_000; number += 1) drop('maxLength', 'busy', `q${number}`)
  drop('maxLength', 'quiet', 'own')

  expect(queues()).toHaveLength(REFUSAL_ENTRIES_MAX)
  expect(queues().slice(-2)).toEqual([`q${REFUSAL_ENTRIES_MAX}`, 'own'])
  expect([...history.counts()].map(({ count }) => count)).toEqual([1_000, 1])
})

test('the refusals of a deleted vhost still count, but belong to no vhost', () => {
  const { history, drop } = open()
  for (const vhost of ['gone', 'kept']) drop('maxLength', vhost, 'q')
  history.forgetVhosts((vhost) => vhost === 'kept')

  expect([...history.entries()].map(({ vhost }) => vhost)).toEqual(['', 'kept'])
  expect([...history.counts()].map(({ vhost }) => vhost)).toEqual(['kept', ''])
  expect(history.totalOf('maxLength')).toBe(2)
})
