import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { ScriptedSites } from '../test-support/scripted-sites.ts'

function beginPause(sites) {
  sites.commit({ kind: 'beginSwitchover', isForced: true })
  const { begunAt } = sites.record.switchover
  sites.commit({ kind: 'advanceSwitchover', begunAt, step: 'pause' })
  return begunAt
}

test('nodes that stop during a pause leave no timer, and follow no further change', async () => {
  const sites = await ScriptedSites.start()
  await sites.run(700)
  const begunAt = beginPause(sites)
  for (const node of [sites.a, sites.b, sites.s]) await node.standby.stop()
  expect(sites.time.pendingTimers).toBe(0)

  sites.commit({ kind: 'advanceSwitchover', begunAt, step: 'cancel', reason: 'operator' })
  expect(sites.a.clients.calls).toEqual(['stopInput'])
})

test('no timer remains after the last standby member is removed', async () => {
  const sites = await ScriptedSites.start()
  await sites.run(50)
  sites.commit({ kind: 'removeMember', id: 's' })

  expect(sites.time.pendingTimers).toBe(0)
})

test('a standby member runs no rounds even if it is the Raft leader', async () => {
  const sites = await ScriptedSites.start()
  sites.leader = 's'
  await sites.run(50)

  expect(sites.b.queues.marks).toEqual([])
})

test.each([
  [
    { kind: 'unavailable', text: 'no leader' },
    { kind: 'unavailable', text: 'no leader' },
  ],
  [
    { kind: 'diskFull', node: 'rabbit@a' },
    { kind: 'unavailable', text: expect.stringContaining('rabbit@a') },
  ],
  [{ kind: 'siteConflict', reason: 'switchoverInProgress' }, { kind: 'inProgress' }],
  [{ kind: 'siteConflict', reason: 'noStandby' }, { kind: 'noStandby' }],
])('the refusal %j of a switchover reaches the operator', async (error, expected) => {
  const { a, time } = await ScriptedSites.start()
  a.propose = (_command, done) => done(fail(error))

  expect(await time.until(a.standby.switchOver())).toEqual(fail(expected))
})

test('a cancellation that the last step overtakes reports that the switchover has finished', async () => {
  const sites = await ScriptedSites.start()
  const begunAt = beginPause(sites)
  const cancelled = sites.a.standby.cancelSwitchover()
  sites.commit({ kind: 'advanceSwitchover', begunAt, step: 'finish' })

  expect(await sites.time.until(cancelled)).toEqual(fail({ kind: 'alreadyFinished' }))
})
