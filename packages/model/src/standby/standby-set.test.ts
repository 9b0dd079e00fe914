/** Random histories of two sites, in which nodes fail and are removed, and the primary site changes. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  addStandby,
  clusterAfter,
  DELAYED,
  exchangeWith,
  QUORUM_TYPE,
  queueWith,
  startLineage,
} from '../builders.arbitrary.ts'
import { currentNodeUp, declareQueue, hare, mole, nodeDown } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { completeReplicas } from '../schema/quorum.ts'
import { settledStandbysOf, standbysOf } from './standby-replicas.ts'

const SET_UP = [
  addStandby('w1'),
  setPolicy('two', '^two', { 'ha-mode': 'exactly', 'ha-params': 2 }),
  setPolicy('listed', '^listed', { 'ha-mode': 'nodes', 'ha-params': [`rabbit@${hare}`, `rabbit@${mole}`] }),
  ...['classic', 'two-1', 'two-2', 'listed'].map((name) => declareQueue(name)),
  ...['quorum-1', 'quorum-2'].map((name) => queueWith(name, QUORUM_TYPE)),
  { ...exchangeWith('later', 'x-delayed-message', DELAYED), durable: false },
  addStandby('w2'),
  addStandby('w3'),
]

const starts = ({ id, incarnation }) => currentNodeUp(id, incarnation + 1)
const step = ({ sites }, name) => ({ kind: 'advanceSwitchover', begunAt: sites.switchover?.begunAt ?? 0, step: name })

/** Each gives the next commands, for a randomly chosen member. */
const ACTIONS = [
  (_, member) => [starts(member)],
  (metadata) => [...metadata.members()].filter(({ running }) => !running).map(starts),
  (_, { id, incarnation }) => [nodeDown(id, incarnation)],
  (_, { id }) => [{ kind: 'removeMember', id }],
  (metadata, { id: node }) =>
    Array.from(metadata.queues(), ({ uid, epoch, mirrorsChangedAt }) => ({
      kind: 'growSyncSet',
      uid,
      epoch,
      mirrorsChangedAt,
      node,
    })),
  (_, { isStandby }) => [{ kind: 'setStandbyVhosts', vhosts: isStandby ? undefined : ['other'] }],
  () => [{ kind: 'rebalanceStandby' }],
  () => [{ kind: 'beginSwitchover' }],
  (metadata) => [step(metadata, 'pause'), step(metadata, 'finish')],
  ({ lineage }, { id, isStandby }) => [
    startLineage(id, { lineage: lineage + 1, promotesSite: isStandby, takesOver: !isStandby }),
  ],
  ({ sites }) => [{ kind: 'finishRebalance', begunAt: sites.rebalanceBegunAt ?? 0 }],
  (metadata) => Array.from(metadata.queues(), ({ uid, epoch }) => ({ kind: 'finishRestore', uid, epoch })),
]

const diskCount = (queue) => completeReplicas(queue).length + settledStandbysOf(queue).length

function expectSound(metadata, before, command) {
  const queue = metadata.queueByUid(before.uid)
  if (before.standby !== undefined && !before.name.startsWith('amq.')) expect(queue, 'RESORT-1').toBeDefined()
  if (queue === undefined) return

  const [replicas, standbys] = [[queue.leader, ...queue.mirrors], standbysOf(queue)]
  const roles = [...new Set([...replicas, ...standbys])].map((node) => metadata.member(node)?.isStandby)
  expect(roles, 'SITE-2').toEqual([...replicas.map(() => false), ...standbys.map(() => true)])
  if (queue.isRestoring) expect(queue.state, 'RESORT-2').toBe('down')

  if (command.step !== 'finish') return
  const allowed = /^(two|listed)/.test(queue.name) ? 2 : Number.POSITIVE_INFINITY
  const had = Math.min(allowed + 1, diskCount(before)) - Number(metadata.sites.vhosts !== undefined)
  const inherited = queue.mirrors.filter((node) => settledStandbysOf(before).includes(node))
  if (queue.settings.mirroring !== undefined)
    expect(diskCount(queue) + inherited.length, 'SITE-7').toBeGreaterThanOrEqual(had)
}

test('replicas stay in their sites, no copied queue is deleted, and a snapshot continues alike', async () => {
  const history = fc.array(fc.tuple(fc.nat(ACTIONS.length - 1), fc.nat(59)), { minLength: 25, maxLength: 25 })
  const property = fc.property(fc.noBias(history), (choices) => {
    const { metadata } = clusterAfter(SET_UP)
    for (const [action, at] of choices) {
      const restored = Metadata.restore(metadata.snapshot())
      const members = [...metadata.allMembers()]
      for (const command of ACTIONS[action](metadata, members[at % members.length])) {
        const [queues, index] = [[...metadata.queues()], metadata.appliedIndex + 1]
        const proposal = { proposer: 'history', sequence: index, floor: index - 1, command }
        restored.apply(index, proposal)
        if (metadata.apply(index, proposal).events.length === 0) continue
        for (const before of queues) expectSound(metadata, before, command)
      }
      expect(restored.hash()).toBe(metadata.hash())
    }
  })
  await fc.assert(property, { numRuns: 150 })
})
