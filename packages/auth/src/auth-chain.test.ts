import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { topology } from '../test-support/permissions.ts'
import { AuthChain } from './auth-chain.ts'
import { Authenticator } from './authenticator.ts'
import { UNRESTRICTED } from './principal.ts'

const ACCEPTING = {
  logIn: ({ user }, done) => done({ kind: 'accepted', name: user, tags: [], permissions: UNRESTRICTED }),
}
const refusing = (reason) => ({ logIn: (_, done) => done({ kind: 'refused', reason }) })
const step = (authn, ...authz) => ({ authn, authz })

/** Answers when the test calls `answerAs` with another backend. */
function slow() {
  const backend = {
    logIn(attempt, done) {
      backend.answerAs = (other) => other.logIn(attempt, done)
    },
  }
  return backend
}

class ManualTimers {
  pending = new Set<{ delayMs: number; callback: () => void }>()

  after(delayMs: number, callback: () => void) {
    const timer = { delayMs, callback }
    this.pending.add(timer)
    return { cancel: () => void this.pending.delete(timer) }
  }

  /** Fires the only timer, and returns its delay. */
  fire(): number {
    const [timer, ...others] = this.pending
    expect(others).toEqual([])
    this.pending.clear()
    timer.callback()
    return timer.delayMs
  }
}

/** The read barrier never completes, as on a node without a quorum. */
function outcomesOf(steps, attempt = {}, timers = new ManualTimers()) {
  const authenticator = new Authenticator({
    hash: { verify: () => false },
    clock: { wallMs: () => 0 },
    loopbackUsers: ['guest'],
  })
  const chain = new AuthChain(authenticator, { current: topology(), barrier: () => {} }, steps, {
    timers,
    withinMs: 5_000,
  })
  const outcomes = []
  chain.logIn({ user: 'al', password: 'secret', peerHost: '192.0.2.1', ...attempt }, (outcome) =>
    outcomes.push(outcome),
  )
  return outcomes
}

test('a refusal lists the reasons of all backends', () => {
  expect(outcomesOf([step(refusing('expired')), step(refusing('locked'))])).toEqual([
    fail({ kind: 'refusedOutside', user: 'al', reason: 'expired; locked' }),
  ])
})

test('a loopback user is refused from another address, although a backend accepts it', () => {
  expect(outcomesOf([step(ACCEPTING), step(ACCEPTING)], { user: 'guest' })).toEqual([
    fail({ kind: 'loopbackOnly', user: 'guest' }),
  ])
})

test.each([
  [refusing('no group'), 'no group'],
  ['internal', 'no such user in the internal database'],
])('an authenticated user is refused if an authorisation backend refuses it (%#)', (authz, reason) => {
  expect(outcomesOf([step(ACCEPTING, authz)], { user: 'bo' })).toEqual([
    fail({ kind: 'refusedOutside', user: 'bo', reason }),
  ])
})

test('a user who is already authenticated needs neither a password nor a read barrier', () => {
  expect(outcomesOf([step('internal')], { password: undefined })).toMatchObject([ok({ name: 'al' })])
})

test('an empty password is refused without a read barrier', () => {
  expect(outcomesOf([step('internal')], { password: '' })).toMatchObject([{ ok: false }])
})

test('silent backends share the failover time, and their late answers change nothing', () => {
  const [first, second, timers] = [slow(), slow(), new ManualTimers()]
  const outcomes = outcomesOf([step(first), step(second), step(ACCEPTING)], {}, timers)
  expect(second.answerAs, 'the first backend has its time alone').toBeUndefined()
  expect([timers.fire(), timers.fire()]).toEqual([2_500, 2_500])
  first.answerAs(ACCEPTING)
  second.answerAs(refusing('locked'))
  expect(outcomes).toMatchObject([ok({ name: 'al' })])
})

test.each([
  [ACCEPTING, ok({ name: 'al' })],
  [refusing('expired'), fail({ reason: 'expired; locked' })],
])('a slow backend still decides after the next one has refused (%#)', (answer, expected) => {
  const [first, timers] = [slow(), new ManualTimers()]
  const outcomes = outcomesOf([step(first), step(refusing('locked'))], {}, timers)
  timers.fire()
  expect(outcomes).toEqual([])
  first.answerAs(answer)
  expect(outcomes).toMatchObject([expected])
})

test('a late refusal does not let the third backend overtake the second', () => {
  const [first, second, third, timers] = [slow(), slow(), slow(), new ManualTimers()]
  const outcomes = outcomesOf([step(first), step(second), step(third)], {}, timers)
  timers.fire()
  first.answerAs(refusing('expired'))
  second.answerAs(ACCEPTING)
  expect(outcomes).toMatchObject([ok({ name: 'al' })])
  expect(third.answerAs).toBeUndefined()
  expect(timers.pending.size).toBe(0)
})
