/** A leader that comes back from its disk knows which of the publishes that are sent again it has. */
import type { Incarnation, NodeId, PolicyName } from '@warren/kernel'
import type { Command } from '@warren/model'
import { expect, test } from 'vitest'
import { QueueCluster, TestTracker, VHOST } from '../../../../test-support/queue-cluster.ts'

const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]

interface Restart {
  readonly name: string
  /** Whether the new incarnation is announced before the lane to the publisher's node opens. */
  readonly isAnnounced: boolean
  /** Whether the queue loses its policy meanwhile. */
  readonly isCleared: boolean
}

const RESTARTS: readonly Restart[] = [
  { name: 'that was announced', isAnnounced: true, isCleared: false },
  { name: 'that is announced', isAnnounced: false, isCleared: false },
  { name: 'that is announced when nothing mirrors the queue any more', isAnnounced: false, isCleared: true },
]

test.each(RESTARTS)(
  'of a start $name: what it has is confirmed, what it may have had is nacked, what comes then is taken in',
  async ({ isCleared, isAnnounced }) => {
    const cluster = await QueueCluster.open('a', 'b', 'c')
    const uid = await cluster.declare('q', 'a')
    cluster.network.port(b).hold(a) // Only the leader is in sync: what it has on disk is all there is.
    const definition = JSON.stringify({ 'ha-mode': 'nodes', 'ha-params': ['rabbit@a', 'rabbit@b'] })
    cluster.shared.commit({
      kind: 'setPolicy',
      vhost: VHOST,
      name: 'ha' as PolicyName,
      pattern: '^q$',
      applyTo: 'queues',
      definition,
      priority: 0,
    })
    await cluster.quiet()
    expect(cluster.record('c', uid)).toMatchObject({ mirrors: [b], syncSet: [a] })
    const tracker = new TestTracker()
    cluster.network.port(a).hold(c)
    cluster.publish('c', [cluster.handle('c', uid)], 'one', { tracker })
    await cluster.quiet()
    cluster.network.port(c).hold(a)
    cluster.publish('c', [cluster.handle('c', uid)], 'two', { tracker })
    await cluster.quiet()

    const { directory, messageLog, disk } = cluster.node('a')
    for (const other of [b, c]) cluster.network.break(a, other)
    directory.close()
    await messageLog.close()
    await cluster.quiet()
    expect(tracker.state).toBe('ww')

    await cluster.boot(a, disk, 2)
    if (isAnnounced) cluster.shared.announce(a)
    await cluster.quiet()
    cluster.network.connect(a, c)
    await cluster.quiet()
    if (isCleared) cluster.shared.commit({ kind: 'clearPolicy', vhost: VHOST, name: 'ha' as PolicyName })
    if (!isAnnounced) cluster.shared.announce(a)
    await cluster.quiet()
    expect(tracker.state).toBe('an')
    cluster.publish('c', [cluster.handle('c', uid)], 'three', { tracker })
    await cluster.quiet()
    expect(tracker.state).toBe('ana')
    const queue = cluster.handle('a', uid)
    expect(await cluster.texts(queue, 3)).toEqual(['one', 'three', ''])
  },
)

function replicasOn(...nodes: readonly string[]): Command {
  const definition = JSON.stringify({ 'ha-mode': 'nodes', 'ha-params': nodes, 'ha-sync-mode': 'automatic' })
  const facts = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '^q$', priority: 0 }
  return { kind: 'setPolicy', ...facts, applyTo: 'queues', definition }
}

test.each([
  { name: 'has compared what it has with that one', isMovedAway: false },
  { name: 'has mirrored the queue no more for a while', isMovedAway: true },
])(
  'a node that leads again takes no message for one that is here that another leader lacked: it $name',
  async ({ isMovedAway }) => {
    const cluster = await QueueCluster.open('a', 'b', 'c')
    const later = async (): Promise<void> => {
      await cluster.quiet()
      cluster.time.advance(6_000)
      await cluster.quiet()
    }
    cluster.shared.commit(replicasOn('rabbit@a', 'rabbit@b'))
    const uid = await cluster.declare('q', 'a')
    expect(cluster.record('c', uid).syncSet).toEqual([a, b])

    const tracker = new TestTracker()
    cluster.network.port(a).hold(b)
    cluster.publish('c', [cluster.handle('c', uid)], 'one', { tracker })
    await cluster.quiet()
    expect(cluster.node('a').directory.localQueue(uid)?.readyCount).toBe(1)
    for (const leader of [a, b]) cluster.network.port(c).hold(leader) // Nobody gets it again for now.
    cluster.shared.commit({ kind: 'transferLeader', uid, to: b })
    cluster.network.break(a, b)
    cluster.network.connect(a, b)
    if (isMovedAway) {
      cluster.shared.commit(replicasOn('rabbit@b'))
      await later()
      expect(cluster.node('a').directory.replica(uid)).toBeUndefined()
      cluster.shared.commit(replicasOn('rabbit@a', 'rabbit@b'))
      await later() // The deadline of MIRROR-9.
    }
    await later()
    expect(cluster.record('c', uid).syncSet).toEqual([b, a])
    expect(cluster.node('a').directory.replica(uid)?.size).toBe(0)

    cluster.shared.commit({ kind: 'nodeDown', node: b, incarnation: 1 as Incarnation })
    const { directory, messageLog, disk } = cluster.node('a')
    for (const other of [b, c]) cluster.network.break(a, other)
    directory.close()
    await messageLog.close()
    await cluster.boot(a, disk, 2)
    cluster.network.connect(a, c)
    cluster.shared.announce(a)
    await cluster.quiet()
    expect(cluster.record('c', uid).leader).toBe(a)
    expect([tracker.state, await cluster.texts(cluster.handle('a', uid), 1)]).toEqual(['n', ['']])
  },
)
