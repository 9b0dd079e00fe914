import type { VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { CachedPermissions, type Question } from './cached-permissions.ts'

const VHOST = '/' as VhostName
const HOLDS_MS = 1_000

/** With a service that answers when `reply` is called. */
function asked() {
  let nowMs = 0
  let changes = 0
  const open: { question: Question; answer: (allowed: boolean | undefined) => void }[] = []
  const permissions = new CachedPermissions({
    ask: (question, answer) => void open.push({ question, answer }),
    clock: { nowMs: () => nowMs, wallMs: () => nowMs },
    holdsMs: HOLDS_MS,
    changed: () => {
      changes += 1
    },
  })
  const mayRead = (name = 'q'): boolean => permissions.mayAccess(VHOST, 'read', 'queue', name)
  const reply = (allowed: boolean | undefined): number => {
    const questions = open.splice(0)
    for (const { answer } of questions) answer(allowed)
    return questions.length
  }
  const settle = (): { isDone: boolean } => {
    const outcome = { isDone: false }
    permissions.settle(() => {
      outcome.isDone = true
    })
    return outcome
  }
  const wait = (ms: number): void => {
    nowMs += ms
  }
  return { permissions, mayRead, reply, settle, wait, changes: () => changes }
}

test('what is not known is refused until it has been asked, once', () => {
  const { permissions, mayRead, reply, settle } = asked()
  expect([mayRead(), mayRead(), permissions.isUnsettled]).toEqual([false, false, true])
  const outcome = settle()
  expect([outcome.isDone, reply(true), outcome.isDone]).toEqual([false, 1, true])
  expect([mayRead(), permissions.isUnsettled, settle().isDone, reply(true)]).toEqual([true, false, true, 0])
})

test('a right that is taken back is gone soon after, and nobody waits for the question', () => {
  const { permissions, mayRead, reply, settle, wait, changes } = asked()
  mayRead()
  settle()
  reply(true)
  wait(HOLDS_MS + 1)
  expect([mayRead(), mayRead(), permissions.isUnsettled]).toEqual([true, true, false])
  expect([reply(false), changes(), mayRead()]).toEqual([1, 1, false])
})

test('while nobody answers, what was allowed stays so, and the rest is asked for again', () => {
  const { mayRead, reply, settle, wait, changes } = asked()
  mayRead()
  settle()
  reply(true)
  wait(HOLDS_MS + 1)
  expect([mayRead(), reply(undefined), mayRead(), changes()]).toEqual([true, 1, true, 0])
  mayRead('other')
  settle()
  expect([reply(undefined), mayRead('other')]).toEqual([1, false])
  wait(HOLDS_MS + 1)
  expect(mayRead('other')).toBe(false)
  settle()
  expect([reply(true), mayRead('other')]).toEqual([1, true])
})

test('a permission that has been idle for long is confirmed before it is used', () => {
  const { mayRead, reply, settle, wait } = asked()
  mayRead()
  settle()
  reply(true)
  wait(2 * HOLDS_MS + 1)
  expect(mayRead()).toBe(false)
  settle()
  expect([reply(true), mayRead()]).toEqual([1, true])
})

test('a channel waits for a question that another channel has already sent', () => {
  const { permissions, mayRead, reply, settle } = asked()
  mayRead('first')
  mayRead('second')
  const [first, second] = [settle(), settle()]
  expect([first.isDone, second.isDone, mayRead('second'), permissions.isUnsettled]).toEqual([false, false, false, true])
  expect([reply(true), first.isDone, second.isDone, mayRead('second')]).toEqual([2, true, true, true])
})

test('an unused permission is not usable for much longer than it is cached', () => {
  const { mayRead, reply, settle, wait } = asked()
  mayRead()
  settle()
  reply(true)
  wait(1.3 * HOLDS_MS)
  expect(mayRead()).toBe(false)
})

test('more subscriptions than the cache holds are asked about once each, a hundred at a time', () => {
  const { permissions, reply } = asked()
  const topics = Array.from(
    { length: 5_000 },
    (_, i) => ({ kind: 'topic', access: 'read', name: 'x', routingKey: `${i}` }) as const,
  )
  const revoked = (): number => topics.filter((topic) => permissions.isRevoked(VHOST, topic)).length
  expect(revoked()).toBe(0)
  expect(Array.from({ length: 50 }, () => reply(false))).toEqual(Array(50).fill(100))
  expect([revoked(), reply(false)]).toEqual([5_000, 0])
})

test('connections that share a cached login do not each walk all its answers', () => {
  const { permissions, mayRead, reply, settle, wait } = asked()
  mayRead()
  settle()
  reply(true)
  mayRead()
  wait(HOLDS_MS)
  permissions.refresh(VHOST)
  reply(true)
  wait(1)
  permissions.refresh(VHOST)
  expect(reply(true)).toBe(0)
  wait(500)
  permissions.refresh(VHOST)
  expect(reply(true)).toBe(1)
})
