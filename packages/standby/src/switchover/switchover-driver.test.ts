import { expect, test } from 'vitest'
import { currentNodeUp, declareQueue, nodeDown, ScriptedSites, table } from '../../test-support/scripted-sites.ts'
import { PASS_MS_MAX } from './copy-verifier.ts'
import { PAUSE_MS_MAX } from './switchover-driver.ts'

async function begin(sites, options = {}) {
  const begun = await sites.time.until(sites.s.standby.switchOver(options))
  expect(begun).toMatchObject({ ok: true })
  return () => sites.s.standby.outcome(begun.value)
}

async function inPause(sites, options = {}) {
  const outcome = await begin(sites, options)
  await sites.run(5_000, () => outcome().phase === 'paused')
  return outcome
}

test('a switchover finishes, and the former primary nodes stay paused (QUIESCE-3)', async () => {
  const sites = await ScriptedSites.start()
  const outcome = await begin(sites)
  await sites.run(3_000)

  expect(outcome()).toEqual({ kind: 'finished' })
  expect(sites.b.clients.calls).toEqual(['stopInput', 'close', 'seal'])
  expect(sites.s.clients.calls).toEqual([])
})

test('clients are served until the standby site has caught up (SWITCH-1)', async () => {
  const sites = await ScriptedSites.start()
  await sites.rounds(4)
  sites.b.queues.behindCount = 1
  const outcome = await begin(sites)
  await sites.run(2_000)

  expect(outcome()).toEqual({ kind: 'inProgress', phase: 'copying' })
  expect(sites.b.clients.calls).toEqual([])
})

test('clients are served while the standby site verifies a backlog, and the lag stays short (SWITCH-5)', async () => {
  const sites = await ScriptedSites.start()
  sites.s.store.unreadCount = 400
  const outcome = await begin(sites)
  await sites.run(PAUSE_MS_MAX + 5_000)
  expect(outcome()).toEqual({ kind: 'inProgress', phase: 'copying' })
  expect(sites.b.clients.calls).toEqual([])
  expect(sites.a.lag.ageMs).toBeLessThan(1_000)

  await sites.run(10_000)
  expect(outcome()).toEqual({ kind: 'finished' })
})

test('clients are still served if the standby site falls behind while it verifies (SWITCH-1)', async () => {
  const sites = await ScriptedSites.start()
  sites.s.store.unreadCount = 30
  const outcome = await begin(sites)
  await sites.run(2_000)
  sites.b.queues.behindCount = 1
  await sites.run(4_000)
  expect(outcome()).toEqual({ kind: 'inProgress', phase: 'copying' })
})

test('the pause does not begin after a long pass, which more messages may have followed (COPYCHECK-1)', async () => {
  const sites = await ScriptedSites.start()
  const { store } = sites.s
  const pass = store.pass.bind(store)
  store.pass = () => {
    store.unreadCount = PASS_MS_MAX / 100 + 5
    return pass()
  }
  const outcome = await begin(sites)
  await sites.run(2 * PASS_MS_MAX)
  expect(outcome()).toEqual({ kind: 'inProgress', phase: 'copying' })
})

test('damage that is found in the pause keeps even a forced switchover from finishing (SWITCH-5)', async () => {
  const sites = await ScriptedSites.start()
  const outcome = await inPause(sites, { isForced: true })
  sites.s.store.isIntact = false
  await sites.run(5_000)
  expect(outcome()).toEqual({ kind: 'inProgress', phase: 'paused' })

  sites.s.store.isIntact = true
  await sites.run(1_000)
  expect(outcome()).toEqual({ kind: 'finished' })
})

test('a standby member that has restarted unknown to the rounds verifies nothing (COPYCHECK-2)', async () => {
  const sites = await ScriptedSites.start()
  const outcome = await inPause(sites)
  sites.s.incarnation += 1
  await sites.s.start()
  await sites.run(5_000)
  expect(outcome()).toEqual({ kind: 'inProgress', phase: 'paused' })
})

test('every node reports the standby members whose verification delays a switchover', async () => {
  const sites = await ScriptedSites.start()
  const nodes = [sites.s.current.member('s').name]
  sites.s.store.unreadCount = 150
  sites.s.store.isIntact = false
  await begin(sites)
  await sites.run(PASS_MS_MAX + 3_000)
  expect(sites.b.lag.obstacle).toEqual({ kind: 'verifying', nodes })

  await sites.run(5_000)
  expect(sites.s.lag.obstacle).toEqual({ kind: 'repairing', nodes })

  await sites.time.until(sites.b.standby.cancelSwitchover())
  await sites.run(2_000)
  expect(sites.b.lag.obstacle).toBeUndefined()
})

test('a cancellation ends the verification', async () => {
  const sites = await ScriptedSites.start()
  sites.s.store.unreadCount = 100
  await begin(sites)
  await sites.run(2_000)
  await sites.time.until(sites.b.standby.cancelSwitchover())
  await sites.run(200)

  const { unreadCount } = sites.s.store
  await sites.run(2_000)
  expect(unreadCount).toBeLessThan(100)
  expect(sites.s.store.unreadCount).toBe(unreadCount)
})

test('connections are closed only when their publishes are confirmed (QUIESCE-2)', async () => {
  const sites = await ScriptedSites.start()
  sites.b.clients.unconfirmed = 1
  await inPause(sites)
  await sites.run(1_000)
  expect(sites.b.clients.calls).toEqual(['stopInput'])

  sites.b.clients.unconfirmed = 0
  await sites.run(100)
  expect(sites.b.clients.calls).toContain('close')
})

test('it finishes four rounds after the last connection has ended (SWITCH-2, QUIESCE-1)', async () => {
  const sites = await ScriptedSites.start()
  sites.b.clients.stuck = 1
  const outcome = await inPause(sites)
  await sites.run(4_000)
  await sites.rounds(1)
  expect(outcome().kind).toBe('inProgress')

  sites.b.clients.connectionCount = 0
  const { passCount } = sites.s.store
  await sites.rounds(3)
  await sites.run(100)
  expect(outcome().kind).toBe('inProgress')
  expect(sites.s.store.passCount, 'the last step has not begun').toBe(passCount)
  await sites.rounds(1)
  await sites.run(100)
  expect(sites.s.store.passCount, 'the last step has begun').toBe(passCount + 1)
  await sites.run(500)
  expect(outcome().kind).toBe('finished')
})

test('a node that starts in the pause is paused, and a new Raft leader finishes the switchover', async () => {
  const sites = await ScriptedSites.start()
  const outcome = await inPause(sites)

  Object.assign(sites, { leader: 'b', term: 2 })
  sites.commit(currentNodeUp('a', 2, ['b']))
  sites.a.incarnation = 2
  await sites.a.start()
  expect(sites.a.clients.calls).toEqual(['stopInput'])

  await sites.run(3_000)
  expect(outcome().kind).toBe('finished')
})

test('a pause cancels itself while the standby site is unreachable (SWITCH-4)', async () => {
  const sites = await ScriptedSites.start()
  const outcome = await inPause(sites)
  sites.s.isCutOff = true
  await sites.run(PAUSE_MS_MAX - 1_000)
  expect(outcome().kind).toBe('inProgress')

  Object.assign(sites, { leader: 'b', term: 2 })
  await sites.run(1_100)
  expect(outcome()).toEqual({ kind: 'cancelled', reason: 'timeout' })
  expect(sites.a.clients.calls.at(-1)).toBe('resume')
})

test('an operator cancels it, and a later one succeeds', async () => {
  const sites = await ScriptedSites.start()
  const first = await inPause(sites)
  expect(await sites.time.until(sites.b.standby.cancelSwitchover())).toMatchObject({ ok: true })
  await sites.run(1_000)
  expect(first()).toEqual({ kind: 'cancelled', reason: 'operator' })
  expect(sites.b.clients.calls).toEqual(['stopInput', 'resume'])
  expect((await sites.b.standby.cancelSwitchover()).error).toEqual({ kind: 'notInProgress' })

  const second = await begin(sites)
  await sites.run(3_000)
  expect(second().kind).toBe('finished')
})

test.each([
  [false, { kind: 'cancelled', reason: 'nonDurableMessages' }],
  [true, { kind: 'finished' }],
])('messages reach a non-durable queue after the start, forced: %s (SWITCH-3)', async (isForced, expected) => {
  const sites = await ScriptedSites.start()
  sites.commit(declareQueue('scratch', { durable: false, leader: 'b' }))
  const outcome = await begin(sites, { isForced })
  sites.b.messagesPerQueue = 3
  await sites.run(3_000)

  expect(outcome()).toEqual(expected)
})

test('the dry run lists what would be lost, and what prevents the switchover', async () => {
  const sites = await ScriptedSites.start()
  sites.commit(declareQueue('scratch', { durable: false, leader: 'a' }))
  sites.commit(declareQueue('replies', { durable: false, exclusive: true, leader: 'a' }))
  const quorum = table({ 'x-queue-type': { type: 'longstr', value: 'quorum' } })
  sites.commit(declareQueue('orders', { arguments: quorum, leader: 'a' }))
  sites.a.messagesPerQueue = 3

  const only = (name) => ({ count: 1, examples: [{ vhost: '/', name }] })
  expect(await sites.time.until(sites.s.standby.planSwitchover())).toEqual({
    from: 'default',
    to: 'west',
    connections: 4,
    exclusiveQueues: only('replies'),
    nonDurableQueues: only('scratch'),
    nonDurableMessages: 3,
    durableQueues: { count: 0, examples: [] },
    exchanges: { count: 0, examples: [] },
    queuesBelowMinimum: { count: 0, examples: [] },
    missingProtocols: [],
    queuesWithFewerReplicas: only('orders'),
    refusals: [{ kind: 'nonDurableMessages', messages: 3 }],
  })

  sites.commit(nodeDown('b', 1))
  sites.s.isCutOff = true
  const { refusals } = await sites.time.until(sites.a.standby.planSwitchover({ isForced: true }))
  expect(refusals.map(({ kind }) => kind)).toEqual(['obstacle', 'durableQueuesDown'])
  expect((await sites.time.until(sites.a.standby.switchOver({ isForced: true }))).ok).toBe(false)
  expect(sites.record.switchover).toBeUndefined()
})
