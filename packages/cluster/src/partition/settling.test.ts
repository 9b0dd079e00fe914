// A partition begins while the leader discards the recent changes, so that the sides remember different changes.
import { Metadata } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { addVhost, TestCluster } from '../../test-support/test-cluster.ts'

const FLAGS = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }

/** Returns a follower's metadata just before and just after the entry that discards a declaration and a new user. */
function settle() {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c')
  a.commit({ kind: 'declareQueue', vhost: '/', name: 'q', ...FLAGS, arguments: [], leader: c.id, mirrors: [] })
  a.commit({ kind: 'addUser', name: 'u', passwordHash: 'old', tags: [] })
  const snapshots = new Map()
  cluster.until(() => {
    const metadata = b.service.current
    if (!snapshots.has(metadata.appliedIndex)) snapshots.set(metadata.appliedIndex, metadata.snapshot())
    return metadata.recentChanges.count === 0
  }, 'the changes are discarded')
  const [before, after] = [...snapshots.values()].slice(-2).map((snapshot) => Metadata.restore(snapshot))
  expect([before.recentChanges.count > 0, after.appliedIndex]).toEqual([true, before.appliedIndex + 1])
  return { before, after, home: c.id }
}

function apply(side, command) {
  const index = side.appliedIndex + 1
  const proposer = command.kind === 'mergeDefinition' ? 'merge' : command.kind
  expect(side.apply(index, { proposer, sequence: index, floor: 0, command }).outcome.ok).toBe(true)
}

function merge(loser, winner) {
  for (const command of winner.prepareMerge(loser.recentDefinitions(), loser.mergeOrigin()).proposed)
    apply(winner, command)
}

test('a queue that was deleted with its node stays deleted if only the winning side has discarded its declaration', () => {
  const { before: loser, after: winner, home } = settle()
  apply(winner, { kind: 'removeMember', id: home })
  apply(loser, addVhost('new'))
  merge(loser, winner)
  expect([...winner.queues()]).toEqual([])
  expect(winner.vhost('new')).toBeDefined()
})

test.each(['winning', 'losing'])(
  'a later change is merged if only the %s side has discarded the earlier one',
  (side) => {
    const { before, after } = settle()
    const [loser, winner] = side === 'winning' ? [before, after] : [after, before]
    // A replaced password is merged even in a conflict (MERGE-2), but an added tag is not.
    apply(loser, { kind: 'setUserTags', name: 'u', tags: ['monitoring'] })
    apply(loser, { kind: 'changePassword', name: 'u', passwordHash: 'new' })
    merge(loser, winner)
    expect(winner.user('u')).toMatchObject({ passwordHash: 'new', tags: ['monitoring'] })
  },
)

test("the winning side's later change stays if only the losing side has discarded the earlier one", () => {
  const { before: winner, after: loser } = settle()
  apply(loser, { kind: 'changePassword', name: 'u', passwordHash: 'new' })
  apply(winner, { kind: 'setUserTags', name: 'u', tags: ['monitoring'] })
  merge(loser, winner)
  expect(winner.user('u')).toMatchObject({ passwordHash: 'new', tags: ['monitoring'] })
})

test('an idle cluster proposes nothing once the changes are discarded', () => {
  const cluster = new TestCluster()
  const [a] = cluster.running('a', 'b')
  a.commit(addVhost('v'))
  cluster.until(() => a.service.current.recentChanges.count === 0, 'the changes are discarded')
  const { lastIndex } = a.service.status()
  cluster.run(12_000)
  expect(a.service.status().lastIndex).toBe(lastIndex)
})

test('a change counts as shared only once every member knows that it is committed (LINEAGE-1)', () => {
  const cluster = new TestCluster()
  const [a, , , , e] = cluster.running('a', 'b', 'c', 'd', 'e')
  const index = a.service.status().lastIndex + 1
  cluster.network.loses = (_from, to, sent) => to === e.id && sent.kind === 'raft' && sent.message.commitIndex >= index
  a.propose(addVhost('v'))
  cluster.run(12_000)
  expect(e.service.status()).toMatchObject({ lastIndex: index, commitIndex: index - 1 })
  expect(a.service.current.forgottenUpTo).toBeLessThan(index)
  cluster.network.loses = () => false
  cluster.until(() => a.service.current.forgottenUpTo >= index, 'the change is shared')
})

describe('a change that a member has acknowledged without storing it is not shared (DRIVER-7)', () => {
  /** The leader is due to share the next change at once. `delayMs` shifts that change against the heartbeats. */
  function changeOnFullDisk(delayMs = 0) {
    const cluster = new TestCluster()
    const [leader, other, full] = cluster.running('a', 'b', 'c')
    cluster.run(25_000 + delayMs)
    const index = leader.service.status().lastIndex + 1
    full.disk.fill()
    leader.commit(addVhost('v'))
    cluster.run(3_000)
    expect(full.service.current.vhost('v')).toBeDefined()
    return { cluster, other, full, isShared: () => leader.service.current.forgottenUpTo >= index }
  }

  test.each([0, 250, 500, 750])('before the next regular heartbeat reports the full disk (offset %i ms)', (delayMs) => {
    const { cluster, full, isShared } = changeOnFullDisk(delayMs)
    expect(isShared()).toBe(false)

    full.disk.free()
    cluster.until(isShared, 'the change is shared')
  })

  test('while the disk has space again, but the write is not durable', () => {
    const { cluster, full, isShared } = changeOnFullDisk()
    vi.spyOn(full.disk, 'isBlocked', 'get').mockReturnValue(false)
    cluster.run(3_000)
    expect(isShared()).toBe(false)
  })

  test('after the member has restarted without it', () => {
    const { cluster, other, full, isShared } = changeOnFullDisk()
    other.disk.syncMs = 300 // The leader needs several ticks to declare the member down.
    cluster.network.loses = (from, to, sent) => sent.kind !== 'heartbeat' && (from === full.id || to === full.id)
    full.crash()
    full.boot()
    cluster.run(3_000)
    expect(isShared()).toBe(false)
  })
})

test.each([0, 70_000])(
  'a node that merges after all members adds its changes, but no deleted user (one is down for %i ms)',
  (downMs) => {
    const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
    const [a, b] = cluster.running('a', 'b')
    const lineageOf = ({ service }) => service.status().lineage
    a.connections = 9
    a.commit({ kind: 'addUser', name: 'u', passwordHash: 'old', tags: [] })
    cluster.network.cut(a.id, b.id)
    cluster.network.cut(b.id, a.id)
    cluster.until(() => lineageOf(a) !== 0 && lineageOf(b) !== 0, 'both continue alone')
    a.commit({ kind: 'deleteUser', name: 'u' })
    const lateNode = Metadata.restore(b.service.current.snapshot())
    apply(lateNode, addVhost('late'))
    cluster.network.heal()
    cluster.until(() => lineageOf(b) === lineageOf(a), 'the losing side yields')
    b.crash()
    cluster.run(downMs)
    b.startOver()
    cluster.run(30_000)
    expect(lineageOf(b)).toBe(lineageOf(a))
    const winner = Metadata.restore(a.service.current.snapshot())
    merge(lateNode, winner)
    expect(winner.user('u')).toBeUndefined()
    // A winner that had discarded its changes would also keep the user deleted, but would skip the vhost (MERGE-1).
    expect(winner.vhost('late')).toBeDefined()
    cluster.run(45_000)
    expect(a.service.current.recentChanges.count).toBe(0)
  },
)
