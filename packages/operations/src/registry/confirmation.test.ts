import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { verdictOn } from './check-effects.ts'
import { parseConfirmation } from './confirmation.ts'
import { combinedEffects, queueObject } from './effects.ts'
import { reportEffects } from './effects-report.ts'

function loss(name: string, count: number, fate = 'lost') {
  return { object: queueObject({ vhost: '/', name }), fate, count, unacknowledged: 0, reason: 'of a test' }
}

function covers(confirmed, now): boolean {
  return parseConfirmation(reportEffects(confirmed).confirmation).covers(combinedEffects(now))
}

test.each([
  ['the same messages', [loss('a', 5)], true],
  ['twice as many', [loss('a', 10)], true],
  ['none', [], true],
  ['more than twice as many', [loss('a', 11)], false],
  ['another queue', [loss('a', 5), loss('b', 1)], false],
  ['another fate', [loss('a', 5, 'dead_lettered')], false],
])('a confirmed loss of 5 messages and %s: covered is %j', (_, messages, expected) => {
  expect(covers({ messages: [loss('a', 5)] }, { messages })).toBe(expected)
})

test('a confirmation covers a client that has reconnected, but not another user', () => {
  const closing = (user, name) => ({ connections: [{ user, vhost: '/', names: [name], reason: '' }] })

  expect(covers(closing('u', 'first'), closing('u', 'second'))).toBe(true)
  expect(covers(closing('u', 'first'), closing('v', 'first'))).toBe(false)
})

test('a position does not apply to a queue that was declared again', () => {
  const at = (uid) => ({ positions: [{ uid, position: '7' }] })

  expect([covers(at(1), at(1)), covers(at(1), at(2))]).toEqual([true, false])
})

test('the confirmation of many harms stays short, and covers only the same harms', () => {
  const messages = Array.from({ length: 2000 }, (_, at) => loss(`q${at}`, 1))
  const effects = reportEffects({ messages })

  expect(effects.confirmation.length).toBeLessThan(100)
  expect(effects).toMatchObject({ totals: { lost: 2000 }, omitted: 1500 })
  expect(covers({ messages }, { messages: messages.toReversed() })).toBe(true)
  expect(covers({ messages }, { messages: messages.with(1999, loss('other', 1)) })).toBe(false)
})

const MANY_DELETED = Array.from({ length: 300 }, (_, at) => ({
  object: loss(`q${at}`, 0).object,
  change: 'deleted',
  reason: '',
}))

test('the deletion of many queues is limited by their total, whichever of them are empty', () => {
  const deletion = (...messages) => ({ objects: MANY_DELETED, messages })
  const confirmed = deletion(loss('q1', 5))

  expect(reportEffects(confirmed).summary.at(-1)).toContain('the total has more than doubled')
  expect(covers(confirmed, deletion(loss('q2', 4), loss('q3', 6)))).toBe(true)
  expect(covers(confirmed, deletion(loss('q2', 5), loss('q3', 6)))).toBe(false)
  expect(covers(confirmed, deletion(loss('not deleted', 1)))).toBe(false)
  expect(covers(deletion(), deletion(loss('q1', 1)))).toBe(false)
})

test('a queue with messages does not count as empty in the confirmation of many harms', async () => {
  const found = { objects: MANY_DELETED, messages: [loss('q1', 5)] }
  const { confirmation } = reportEffects(found)

  const { confirmed } = (await verdictOn({ kind: 'confirmed', confirmation }, async () => ok(found))).value

  expect(confirmed.namesMessagesOf(loss('q1', 0).object)).toBe(true)
  expect(confirmed.namesMessagesOf(loss('q2', 0).object)).toBe(false)
})

test('the summary says which counts can grow', () => {
  const positions = [{ uid: 1, object: loss('source', 0).object, position: '7' }]
  const lastOf = (found) => reportEffects(found).summary.at(-1)

  expect(lastOf({ messages: [loss('source', 5)] })).toMatch(/^Messages that arrive .* a count has more than doubled/)
  expect(lastOf({ messages: [loss('source', 5)], positions })).toMatch(/^5 messages/)
  expect(lastOf({ messages: [loss('source', 5), loss('target', 1)], positions })).toMatch(/^A destination drops/)
})

test.each(['', 'x', btoa('[]'), btoa('[{"a":"b"},{}]')])('%j is not a confirmation', (text) => {
  expect(parseConfirmation(text)).toBeUndefined()
})
