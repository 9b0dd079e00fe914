import { promisesSettled } from '@warren/fakes'
import { expect, test } from 'vitest'
import { scriptedDependencies } from '../../test-support/scripted-dependencies.ts'
import { PAUSE_MS_MAX, SwitchoverDriver } from './switchover-driver.ts'

function paused(unresponsive = []) {
  const dependencies = scriptedDependencies({ switchover: { begunAt: 7, phase: 'paused' } })
  const driver = new SwitchoverDriver({
    ...dependencies,
    listenerProblems: async () => [],
    isSiteVerified: async () => true,
    siteLoad: async () => ({ nonDurableMessages: 0, unresponsive }),
  })
  driver.follow()
  return { ...dependencies, driver }
}

function cancel({ metadata, driver }) {
  metadata.sites.switchover = undefined
  driver.follow()
}

const stop = ({ driver }) => driver.stop()

test.each([
  ['all nodes respond', 1, [], () => {}],
  ['a node does not respond', 0, ['b'], () => {}],
  ['the node stops', 0, [], stop],
])('if %s, two complete rounds propose %i steps', async (_, count, unresponsive, meanwhile) => {
  const setup = paused(unresponsive)
  for (let i = 0; i < 2; i += 1) setup.driver.roundEnded({ sites: setup.metadata.sites, isCompleteWhilePaused: true })
  meanwhile(setup)
  await promisesSettled()

  expect(setup.proposals).toHaveLength(count)
})

test.each([
  ['a cancellation', cancel],
  ['a stop', stop],
])('%s removes the deadline of the pause', (_, end) => {
  const setup = paused()
  end(setup)

  expect(setup.time.pendingTimers).toBe(0)
})

test.each([
  ['the pause continues', 2, () => {}],
  ['the pause ends', 1, cancel],
  ['the node stops', 1, stop],
])('if %s after its deadline, %i cancellations are proposed (SWITCH-4)', async (_, count, meanwhile) => {
  const setup = paused()
  const { time, driver, proposals } = setup
  time.advance(PAUSE_MS_MAX - 1)
  driver.follow()
  time.advance(1)

  meanwhile(setup)
  proposals[0].done()
  await time.nextTimer()

  expect(proposals).toMatchObject(Array(count).fill({ step: 'cancel', reason: 'timeout' }))
})
