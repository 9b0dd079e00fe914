import { expect, test } from 'vitest'
import {
  addStandby,
  clusterAfter,
  DELAYED,
  exchangeWith,
  QUORUM_TYPE,
  queueWith,
  startLineage,
  wren,
} from '../../builders.arbitrary.ts'
import { oldFlag } from '../../formats/old-flags.arbitrary.ts'
import {
  allFlagsExcept,
  bind,
  currentNodeUp,
  declareQueue,
  hare,
  mole,
  nodeDown,
  toQueue,
  vole,
} from '../../metadata.arbitrary.ts'
import { Metadata } from '../../metadata.ts'
import { clearPolicy, setPolicy } from '../../policies/policy.arbitrary.ts'
import { standbySourcesOf, standbysOf } from '../../standby/standby-replicas.ts'
import { FEATURE_FLAG_NAMES } from '../../upgrades/flag-table.ts'

const [lark, kite] = ['lark-id', 'kite-id']
const remove = (id) => ({ kind: 'removeMember', id })
const finish = ({ uid, epoch }) => ({ kind: 'finishRestore', uid, epoch })
const selects = (...vhosts) => ({ kind: 'setStandbyVhosts', vhosts })

/** hare leads both queues, and wren has their standby replicas. */
function twoSites(commands = [], flags = FEATURE_FLAG_NAMES) {
  const queues = [declareQueue('classic'), bind('amq.direct', toQueue('classic')), queueWith('quorum', QUORUM_TYPE)]
  return clusterAfter([addStandby(wren), ...queues, ...commands], flags)
}

function switchOver(replica, duringPause = []) {
  replica.do({ kind: 'beginSwitchover' })
  const { begunAt } = replica.metadata.sites.switchover
  replica.do({ kind: 'advanceSwitchover', begunAt, step: 'pause' })
  for (const command of duringPause) replica.do(command)
  replica.do({ kind: 'advanceSwitchover', begunAt, step: 'finish' })
  for (const { id, incarnation } of [...replica.metadata.members()]) replica.do(currentNodeUp(id, incarnation + 1))
}

function synchronise(replica, name) {
  const { uid, epoch, mirrorsChangedAt, mirrors, syncSet } = replica.queue(name)
  replica.do({
    kind: 'growSyncSet',
    uid,
    epoch,
    mirrorsChangedAt,
    node: mirrors.find((node) => !syncSet.includes(node)),
  })
}

test('only a queue without another complete replica is restored, and it keeps its bindings (RESORT-1)', () => {
  const replica = twoSites([nodeDown(hare, 1), nodeDown(mole, 1), remove(hare)])

  expect(replica.queue('classic')).toMatchObject({ leader: vole, state: 'down', isRestoring: true, standby: wren })
  expect(replica.metadata.bindingsTo(replica.queue('classic'))).toHaveLength(1)
  expect(replica.queue('quorum').isRestoring).toBeUndefined()
})

test('a restoring queue stays down until its running leader reports for the same epoch (RESORT-2)', () => {
  const replica = twoSites([remove(hare), remove(wren)])
  const restoring = replica.queue('classic')
  const { leader, epoch } = restoring
  for (const command of [
    nodeDown(leader, 1),
    finish(restoring),
    currentNodeUp(leader, 2),
    finish({ ...restoring, epoch: epoch - 1 }),
  ]) {
    replica.do(command)
    expect(replica.queue('classic'), command.kind).toMatchObject({ state: 'down', epoch })
  }

  replica.do(finish(restoring))
  expect(replica.queue('classic')).toMatchObject({ state: 'running', epoch: epoch + 1, isRestoring: undefined })
})

test('no policy promotes a mirror of a restoring queue (RESORT-2)', () => {
  const policy = (promotes) => setPolicy('ha', 'classic', { 'ha-mode': 'all', 'ha-promote-on-failure': promotes })
  const replica = twoSites([
    policy('when-synced'),
    nodeDown(hare, 1),
    remove(hare),
    policy('always'),
    nodeDown(mole, 1),
  ])

  expect(replica.queue('classic')).toMatchObject({ leader: mole, state: 'down', isRestoring: true })
})

test.each([mole, vole])('a forced start of %s restores the queues of the forgotten node there', (node) => {
  const replica = twoSites([startLineage(node, { forgotten: [hare], takesOver: true })])
  expect(replica.queue('classic')).toMatchObject({ leader: node, isRestoring: true })
})

test.each([
  [mole, true],
  [vole, undefined],
])('a forced start of %s restores a queue only if its replica was not in sync (RESORT-8)', (node, isRestoring) => {
  const replica = twoSites([nodeDown(mole, 1), startLineage(node, { takesOver: true }), currentNodeUp(node, 2)])
  expect(replica.queue('quorum')).toMatchObject({ leader: node, isRestoring, state: isRestoring ? 'down' : 'running' })
})

test('after a log loss, a queue waits for a complete replica, and is restored only without one (RESORT-9)', () => {
  const losesLog = (node) => ({ kind: 'reportLogLoss', node, incarnation: 2 })
  const replica = twoSites([nodeDown(vole, 1), nodeDown(mole, 1), losesLog(hare), currentNodeUp(hare, 2)])
  expect(replica.queue('classic')).toMatchObject({ leader: hare, state: 'down', isRestoring: true })
  expect(replica.queue('quorum')).toMatchObject({ leader: mole, state: 'down', isRestoring: undefined })

  replica.do(losesLog(mole))
  expect(replica.queue('quorum')).toMatchObject({ leader: mole, restoreCause: { kind: 'logLoss', node: mole } })
  expect([...Metadata.restore(replica.metadata.snapshot()).queues()]).toEqual([...replica.metadata.queues()])

  replica.do(losesLog(hare))
  expect(replica.metadata.member(hare).running, 'a late report is ignored').toBe(true)
})

test.each([
  ['only its end', false, [vole, mole]],
  ['files', true, [mole, vole]],
])('a former mirror whose log lacks %s loses its rank as a successor: %s (RESORT-9)', (_, lacksFiles, parted) => {
  const replica = twoSites([nodeDown(vole, 1), nodeDown(mole, 1)])
  replica.do({ kind: 'reportLogLoss', node: mole, incarnation: 2, lacksFiles })
  expect(replica.queue('quorum').parted).toEqual(parted)
})

test('a node of the old site is a source only once it has returned from a promotion', () => {
  const replica = twoSites([startLineage(wren, { promotesSite: true })])
  expect(standbySourcesOf(replica.metadata, replica.queue('classic'))).toEqual([])

  replica.do({ ...currentNodeUp(hare, 2), kind: 'standbyUp' })
  expect(standbySourcesOf(replica.metadata, replica.queue('classic'))).toEqual([hare])
})

test('the vhost of a queue that is down stays covered', () => {
  const { metadata } = twoSites([nodeDown(hare, 1)])

  expect(metadata.evaluate(selects('other'))).toMatchObject({ error: { kind: 'lastCopy', queue: 'classic' } })
  expect(metadata.evaluate(selects('/'))).toBeUndefined()
})

test.each([
  ['covered', '/', [3, 2, 1]],
  ['not covered', 'other', [2, 1, 0]],
])('a queue that is %s drops one former replica for each new one that is in sync (SITE-7)', (_, vhost, expected) => {
  const replica = twoSites([addStandby(lark), addStandby(kite), selects(vhost)])
  const steps = [() => switchOver(replica), () => synchronise(replica, 'quorum'), () => synchronise(replica, 'quorum')]
  const counts = steps.map((step) => {
    step()
    return standbysOf(replica.queue('quorum')).length
  })

  expect(counts).toEqual(expected)
  expect(replica.queue('quorum').extraStandbys).toBeUndefined()
})

test('the former replicas are the mirrors after switching back, and end with the policy (SITE-7)', () => {
  const replica = twoSites([setPolicy('ha', 'mirrored', { 'ha-mode': 'all' }), declareQueue('mirrored')])
  switchOver(replica)
  expect(standbysOf(replica.queue('mirrored'))).toEqual([hare, mole, vole])

  replica.do(clearPolicy('ha'))
  expect(standbysOf(replica.queue('mirrored'))).toEqual([hare])

  switchOver(replica)
  expect(replica.queue('quorum')).toMatchObject({ leader: hare, mirrors: [mole, vole], standby: wren })
})

test.each([
  ['returns', currentNodeUp(wren, 2), { leader: wren, state: 'running' }, false],
  ['is removed', remove(wren), { leader: lark, state: 'down' }, true],
])('just after a switchover, a queue waits until its leader %s (SITE-7)', (_, command, expected, isRestoring) => {
  const policy = setPolicy('ha', 'eager', { 'ha-mode': 'all', 'ha-promote-on-failure': 'always' })
  const replica = twoSites([policy, declareQueue('eager'), addStandby(lark)])
  switchOver(replica)
  replica.do(nodeDown(wren, 1))

  expect(replica.queue('eager')).toMatchObject({ leader: wren, state: 'down' })

  replica.do(command)
  expect(replica.queue('eager')).toMatchObject(expected)
  expect(replica.queue('eager').isRestoring === true).toBe(isRestoring)
})

test('after a promotion, a queue whose leader is removed waits for its other former standby replica', () => {
  const policy = setPolicy('ha', 'two', { 'ha-mode': 'exactly', 'ha-params': 2 })
  const replica = twoSites([policy, declareQueue('two')])
  const [mirror] = replica.queue('two').mirrors
  const other = mirror === mole ? vole : mole
  switchOver(replica)
  for (const command of [startLineage(other, { promotesSite: true }), currentNodeUp(other, 2), remove(hare)])
    replica.do(command)

  expect(replica.queue('two')).toMatchObject({ leader: mirror, state: 'down' })
})

test('a further standby replica replaces a removed one without a first copy', () => {
  const replica = twoSites([{ kind: 'deleteQueue', vhost: '/', name: 'classic', force: true }])
  switchOver(replica)
  const { assignedAt } = replica.metadata.sites
  replica.do(remove(hare))

  expect(standbysOf(replica.queue('quorum'))).toEqual([mole, vole])
  expect(replica.metadata.sites.assignedAt).toBe(assignedAt)
})

test('a switchover keeps auto-delete queues, and transient exchanges until the new site has been down (SITE-8)', () => {
  const delayed = { ...exchangeWith('later', 'x-delayed-message', DELAYED), durable: false }
  const replica = twoSites([delayed, declareQueue('work', { autoDelete: true })])
  switchOver(replica, [{ kind: 'deleteQueue', vhost: '/', name: 'work', epoch: 1, force: false }])
  for (const name of ['work', 'amq.delayed.later']) expect(replica.queue(name)?.state, name).toBe('running')

  replica.do(currentNodeUp(wren, 2))
  expect(replica.metadata.exchange('/', 'later')).toBeUndefined()
})

test('a policy that names only nodes of the other site gives as many replicas in this one (PLACE-13)', () => {
  const policy = setPolicy('ha', 'classic', { 'ha-mode': 'nodes', 'ha-params': [`rabbit@${hare}`, `rabbit@${vole}`] })
  const replica = twoSites([addStandby(lark), addStandby(kite), policy])
  switchOver(replica)
  expect(replica.queue('classic').mirrors).toHaveLength(1)

  switchOver(replica)
  expect(replica.queue('classic')).toMatchObject({ leader: hare, mirrors: [vole] })
})

function rebalancing(flags = FEATURE_FLAG_NAMES) {
  const replica = twoSites(
    [...[...'abcdefgh'].map((name) => declareQueue(name)), addStandby(lark), { kind: 'rebalanceStandby' }],
    flags,
  )
  const { name } = [...replica.metadata.queues()].find((queue) => standbysOf(queue).includes(lark))
  return { replica, standbys: () => standbysOf(replica.queue(name)) }
}

test('a rebalance drops the old replica only when it is finished (SITE-9)', () => {
  const { replica, standbys } = rebalancing()
  const begunAt = replica.metadata.sites.rebalanceBegunAt
  replica.do({ kind: 'finishRebalance', begunAt: begunAt - 1 })
  expect(standbys()).toEqual([wren, lark])

  replica.do({ kind: 'finishRebalance', begunAt })
  expect(standbys()).toEqual([lark])
})

test.each([
  [wren, lark, true],
  [lark, wren, false],
])('removing %s during a rebalance leaves the replica on %s', (removed, left, isLagUnknown) => {
  const { replica, standbys } = rebalancing()
  replica.do(remove(removed))

  expect(standbys()).toEqual([left])
  expect(replica.metadata.sites.assignedAt === replica.metadata.appliedIndex).toBe(isLagUnknown)
})

test('a snapshot keeps the moves, the restores and the missed promotions', () => {
  const { replica } = rebalancing()
  for (const command of [remove(hare), startLineage(wren, { promotesSite: true })]) {
    replica.do(command)
    const restored = Metadata.restore(replica.metadata.snapshot())
    expect([...restored.queues()]).toEqual([...replica.metadata.queues()])
    expect([...restored.allMembers()]).toEqual([...replica.metadata.allMembers()])
    expect(restored.sites).toEqual(replica.metadata.sites)
  }
})

test('without the feature flag, every command has the effect that it has on a node of 0.4.0', () => {
  const flags = allFlagsExcept(oldFlag('warren_0.5.0'))
  expect(twoSites([remove(hare)], flags).queue('classic')).toBeUndefined()
  expect(rebalancing(flags).standbys()).toEqual([lark])

  const replica = twoSites([{ ...exchangeWith('x', 'direct'), durable: false }], flags)
  switchOver(replica)
  expect(standbysOf(replica.queue('quorum'))).toEqual([hare])
  expect(replica.metadata.exchange('/', 'x')).toBeUndefined()
})
