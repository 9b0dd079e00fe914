import { expect, test } from 'vitest'
import { DELAYED, exchangeWith, nodeUnreachable } from '../../../model/src/builders.arbitrary.ts'
import { bind, toQueue } from '../../../model/src/metadata.arbitrary.ts'
import { setPolicy } from '../../../model/src/policies/policy.arbitrary.ts'
import { declareQueue, ScriptedSites } from '../../test-support/scripted-sites.ts'

async function planOf(sites, isForced = false) {
  const plans = []
  void sites.a.standby.planSwitchover({ isForced }).then((plan) => plans.push(plan))
  await sites.run(1_000, () => plans.length > 0)
  return plans[0]
}

test('a plan lists every reason for a refusal', async () => {
  const sites = await ScriptedSites.start()
  sites.commit({ kind: 'setMemberRole', id: 's', role: 'ram' })
  sites.b.isCutOff = true

  expect((await planOf(sites)).refusals).toEqual([
    { kind: 'noStandbyDisc' },
    { kind: 'nodesUnresponsive', nodes: ['rabbit@b'] },
  ])
})

test('a non-durable queue that is down is no reason for a refusal', async () => {
  const sites = await ScriptedSites.start()
  sites.commit(declareQueue('transient', { leader: 'b', durable: false }))
  sites.commit({ kind: 'beginSwitchover' })
  sites.commit(nodeUnreachable('b'))

  expect((await planOf(sites)).refusals).toEqual([{ kind: 'inProgress' }, { kind: 'durableQueuesDown', queues: 1 }])
})

test('a plan without standby members asks no node', async () => {
  const sites = await ScriptedSites.start({ hasStandby: false })

  expect(await planOf(sites)).toMatchObject({
    refusals: [{ kind: 'noStandby' }],
    queuesWithFewerReplicas: { count: 0 },
  })
  expect(sites.requestCount).toBe(0)
})

test('twenty queues are named, and only their leader counts their messages', async () => {
  const sites = await ScriptedSites.start()
  for (let at = 0; at < 25; at += 1) sites.commit(declareQueue(`q${at}`, { leader: 'a', durable: false }))
  for (const node of [sites.a, sites.b]) node.messagesPerQueue = 3
  const { nonDurableQueues, nonDurableMessages } = await planOf(sites)

  expect(nonDurableQueues.count).toBe(25)
  expect(nonDurableQueues.examples).toHaveLength(20)
  expect(nonDurableMessages).toBe(75)
})

test('a switchover that would delete a durable queue, or reject all publishes to one, must be forced', async () => {
  const sites = await ScriptedSites.start()
  sites.commit(setPolicy('ha', 'jobs', { 'ha-mode': 'all', 'min-in-sync': 2 }))
  sites.commit({ ...exchangeWith('later', 'x-delayed-message', DELAYED), autoDelete: true })
  sites.commit(declareQueue('transient', { leader: 'a', durable: false }))
  sites.commit(bind('later', toQueue('transient')))

  expect(await planOf(sites)).toMatchObject({
    durableQueues: { examples: [{ name: 'amq.delayed.later' }] },
    exchanges: { examples: [{ name: 'later' }] },
    queuesBelowMinimum: { examples: [{ name: 'jobs' }] },
    refusals: [{ kind: 'durableQueuesDeleted' }, { kind: 'belowMinimum' }],
  })
  expect((await planOf(sites, true)).refusals).toEqual([])
})

test('even a forced switchover is refused if the standby site cannot serve (SWITCH-6)', async () => {
  const sites = await ScriptedSites.start()
  sites.s.readiness = { protocols: ['mqtt'], problems: ['port 1 is in use'], hasAlarm: true }
  const { refusals, missingProtocols } = await planOf(sites, true)

  expect(refusals).toEqual([
    { kind: 'cannotServe', problems: ['on node rabbit@s, port 1 is in use'] },
    { kind: 'standbyAlarm', nodes: ['rabbit@s'] },
  ])
  expect(missingProtocols).toEqual(['amqp'])
})

test.each(['copying', 'paused'])(
  'a port that is taken in the phase %s cancels the switchover (SWITCH-6)',
  async (phase) => {
    const sites = await ScriptedSites.start()
    sites.commit({ kind: 'beginSwitchover' })
    await sites.run(10_000, () => sites.record.switchover.phase === phase)
    sites.s.readiness.problems = ['port 1 is in use']
    await sites.run(10_000, () => sites.record.switchover === undefined)

    expect(sites.record).toMatchObject({ primary: 'default', cancelled: { reason: 'cannotServe' } })
    expect(sites.a.standby.isPaused).toBe(false)
  },
)

test('a queue that is put at risk during the copy cancels the switchover before any client is disconnected', async () => {
  const sites = await ScriptedSites.start()
  sites.commit({ kind: 'beginSwitchover' })
  sites.commit(setPolicy('ha', 'jobs', { 'ha-mode': 'all', 'min-in-sync': 2 }))
  await sites.run(10_000, () => sites.record.switchover === undefined)

  expect(sites.record.cancelled).toMatchObject({ reason: 'queuesAtRisk' })
  expect(sites.a.clients.calls).toEqual([])
})

test('a plan covers the definitions that its node has not applied yet', async () => {
  const sites = await ScriptedSites.start()
  sites.s.isLagging = true
  sites.commit(declareQueue('transient', { leader: 'a', durable: false }))
  const plan = sites.s.standby.planSwitchover()
  await sites.run(500)

  expect((await plan).nonDurableQueues.count).toBe(1)
})
