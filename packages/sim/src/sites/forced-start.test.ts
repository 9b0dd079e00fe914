/** `force_boot` of a node whose replicas are outdated, while the standby site has newer messages. */
import { Metadata } from '@warren/model'
import { expect, test } from 'vitest'
import { setPolicy } from '../../../model/src/policies/policy.arbitrary.ts'
import { bodies, QUEUES, Scenario } from '../../test-support/site-scenario.ts'

const SHARED = bodies('shared', 20)
const NEWER = bodies('newer', 5)

/** The third node stops first, and so knows that it is not in sync. All nodes are down, and its next start is forced. */
async function afterOutage() {
  const scenario = await Scenario.withSites()
  const { cluster, east, west } = scenario
  const [leader, , forced] = east
  await scenario.propose(leader, setPolicy('ha', 'classic', { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' }))
  await cluster.settle('the mirrors are in sync')
  await scenario.await(new Promise((resolve) => forced.stopApp(async () => resolve())))
  await scenario.publishToAll(leader, NEWER)
  await cluster.pass(3_000)
  for (const node of [...east, ...west]) node.crash()
  scenario.forcedStarts.push({ forget: [] })
  return { scenario, cluster, forced, lost: east.slice(0, 2), west }
}

test.each(['is down', 'fails after it has followed the forced node'])(
  'RESORT-12: the queues run while the standby %s, and get its messages when it returns',
  async (state) => {
    const { scenario, cluster, forced, lost, west } = await afterOutage()
    await scenario.start([forced])
    if (state !== 'is down') {
      forced.application.standby.stop() // No restore proceeds until the restart.
      await scenario.start(west)
      for (const node of [forced, ...west]) node.crash()
      await scenario.start([forced])
    }
    const stored = Metadata.restore(forced.metadata.snapshot())
    expect(stored.queue('/', 'classic').restoreCause).toEqual({ kind: 'forcedStart' })
    for (const node of lost) await scenario.forget(node)
    await scenario.until('the queues run', () => QUEUES.every((name) => scenario.queue(name).state === 'running'))
    await scenario.publishToAll(forced, ['later'])

    await scenario.start(west)
    await cluster.pass(10_000)

    for (const queue of QUEUES)
      expect(await scenario.consume(forced, queue), queue).toEqual([...SHARED, 'later', ...NEWER])
  },
)

test('RESORT-12: a standby that returns in time restores the order', async () => {
  const { scenario, forced, west } = await afterOutage()
  await scenario.start([forced])
  west[0].start()
  await scenario.until('the queue runs', () => forced.metadata.queue('/', 'classic').state === 'running')
  await scenario.publish(forced, 'classic', ['later'])
  await scenario.cluster.pass(10_000)

  expect(await scenario.consume(forced, 'classic')).toEqual([...SHARED, ...NEWER, 'later'])
})

test('RESORT-6: the restore after the removal of a last replica still waits for the standby', async () => {
  const scenario = await Scenario.withSites()
  scenario.west[0].crash()
  await scenario.forget(scenario.east[0])
  await scenario.cluster.pass(40_000)

  expect(scenario.queue('classic').state).toBe('down')
})
