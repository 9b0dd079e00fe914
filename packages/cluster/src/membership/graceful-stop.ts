/**
 * Performs a planned stop without disrupting the cluster: transfers the Raft leadership, has voters made learners if
 * the rest would be no majority, and proposes nodeDown for this node. Each step has a deadline. If a step fails, the
 * other nodes fall back on failure detection.
 */
import type { NodeId } from '@warren/kernel'
import type { ClusterHost } from '../host/cluster-host.ts'
import { STOPPING, type StoppingQuestion } from '../protocol/membership-messages.ts'

const STEP_TIMEOUT_MS = 3000
const POLL_MS = 20
/**
 * Three Raft heartbeats. The last disc node leads until it stops, so only it can tell the ram nodes that its nodeDown
 * is committed. Otherwise they would wait for it instead of taking over the queues that they mirror.
 */
const COMMIT_NOTICE_MS = 300

export function stopGracefully(host: ClusterHost, done: () => void): void {
  const { node, self } = host
  const successor = host.successor()
  const isAlone = !host.metadata.members().some(({ id, running }) => id !== self.id && running && host.runs(id))
  if (isAlone) {
    done() // The last node to stop keeps its vote and stays recorded as running.
    return
  }
  if (node.role !== 'leader' || successor === undefined) {
    leave(host, done)
    return
  }
  host.log.info('transferring raft leadership before stopping', { to: successor })
  node.transferLeadership(successor)
  host.wake()
  waitUntil(
    host,
    () => node.leader !== undefined && node.leader !== self.id,
    () => leave(host, done),
  )
}

/**
 * For a node that is not running, because it is a standby member or was one at its start. It leads only after a
 * switchover, and the others must then learn that the switchover is committed.
 */
export function stopAsStandby(host: ClusterHost, done: () => void): void {
  if (host.node.role === 'leader') host.timers.after(COMMIT_NOTICE_MS, done)
  else host.timers.soon(done)
}

function leave(host: ClusterHost, done: () => void): void {
  const { node, self } = host
  const declareDown = () => {
    const declared = () => (node.role === 'leader' ? host.timers.after(COMMIT_NOTICE_MS, done) : done())
    withDeadline(host, declared, (finished) => {
      host.propose({ kind: 'nodeDown', node: self.id, incarnation: self.incarnation, planned: true }, finished)
    })
  }
  const question: StoppingQuestion = { id: self.id, incarnation: self.incarnation }
  const leader = node.leader as NodeId | undefined
  if (leader === undefined) {
    declareDown()
    return
  }
  host.query(leader, STOPPING, question, declareDown)
}

function waitUntil(host: ClusterHost, condition: () => boolean, then: () => void): void {
  const deadlineMs = host.clock.nowMs() + STEP_TIMEOUT_MS
  const poll = () => {
    if (condition() || host.clock.nowMs() >= deadlineMs) return then()
    host.timers.after(POLL_MS, poll)
  }
  poll()
}

function withDeadline(host: ClusterHost, done: () => void, start: (finished: () => void) => void): void {
  let isOver = false
  const finish = () => {
    if (isOver) return
    isOver = true
    timer.cancel()
    done()
  }
  const timer = host.timers.after(STEP_TIMEOUT_MS, finish)
  start(finish)
}
