import { promisesSettled } from '@warren/testkit/fakes'
import { expect, test, vi } from 'vitest'
import { scriptedDependencies } from '../../test-support/scripted-dependencies.ts'
import { SwitchoverPlanner } from './switchover-plan.ts'

const TRANSIENT = { vhost: '/', name: 'q', durable: false, leader: 'a', state: 'down' }

function planning(queues, sites = {}) {
  const dependencies = scriptedDependencies(sites)
  dependencies.metadata.queues = () => queues
  const nextSlice = vi.fn(async () => {})
  return {
    ...dependencies,
    nextSlice,
    planner: new SwitchoverPlanner({ ...dependencies, nextSlice, connectionCount: () => 2, messageCount: () => 3 }),
  }
}

test('a plan lists every reason for a refusal, and a non-durable queue that is down is none', async () => {
  const { planner, standbys, answer } = planning([TRANSIENT], { switchover: {} })
  standbys[0].role = 'ram'
  const plan = planner.plan(false)
  await promisesSettled()
  answer()

  expect((await plan).refusals).toEqual([
    { kind: 'inProgress' },
    { kind: 'noStandbyDisc' },
    { kind: 'nodesUnresponsive', nodes: ['a'] },
  ])
})

test('a plan without standby members asks no node', async () => {
  const { planner, standbys, requests } = planning([{ durable: true, mirrors: [], settings: { type: 'classic' } }])
  standbys.length = 0
  const plan = planner.plan(false)
  await promisesSettled()

  expect(requests).toEqual([])
  expect(await plan).toMatchObject({ refusals: [{ kind: 'noStandby' }], queuesWithFewerReplicas: { count: 0 } })
})

test('many queues are counted in a few slices, and twenty are named', async () => {
  const { planner, standbys, nextSlice } = planning(Array(2500).fill(TRANSIENT))
  standbys.length = 0
  const { nonDurableQueues } = await planner.plan(false)

  expect(nonDurableQueues.count).toBe(2500)
  expect(nonDurableQueues.examples).toHaveLength(20)
  expect(nextSlice).toHaveBeenCalled()
  expect(nextSlice.mock.calls.length).toBeLessThan(100)
})

test('a node counts only the messages of the queues that it leads', async () => {
  const responses = planning([TRANSIENT, { ...TRANSIENT, leader: 'b' }]).receive()
  await promisesSettled()

  expect(responses).toEqual([{ connections: 2, nonDurableMessages: 3 }])
})
