/**
 * A planned stop, so that the others need not notice it: hand over Raft leadership, have the voters reduced where the
 * rest would be no majority, and have ourselves declared down. Each step has a deadline; a step that fails costs the
 * others a failure detection, nothing else.
 */
import type { NodeId } from '@warren/kernel'
import type { ClusterHost } from '../host/cluster-host.ts'
import { encodeJson, STOPPING, type StoppingQuestion } from '../protocol/membership-messages.ts'

const STEP_TIMEOUT_MS = 3000
const POLL_MS = 20
/**
 * Three heartbeats: the last disc node leads to its end, and nobody tells the ram nodes afterwards that it is down. They would wait
 * for it to come back instead of leading the queues that they mirror.
 */
const TOLD_MS = 300

export function stopGracefully(host: ClusterHost, done: () => void): void {
  const { node, self } = host
  const heir = mostAdvancedVoter(host)
  const isAlone = ![...host.metadata.members()].some(({ id, running }) => id !== self.id && running && host.runs(id))
  if (isAlone) {
    done() // The last to stop keeps its vote, and its record of having run last.
    return
  }
  if (node.role !== 'leader' || heir === undefined) {
    leave(host, done)
    return
  }
  host.log.info('raft leadership is handed over', { to: heir })
  node.transferLeadership(heir)
  host.wake()
  waitUntil(
    host,
    () => node.leader !== undefined && node.leader !== self.id,
    () => leave(host, done),
  )
}

function leave(host: ClusterHost, done: () => void): void {
  const { node, self, requests } = host
  const declareDown = () => {
    const declared = () => (node.role === 'leader' ? host.timers.after(TOLD_MS, done) : done())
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
  requests.request(leader, STOPPING, encodeJson(question), declareDown, STEP_TIMEOUT_MS)
}

/** The running voter that lags least. */
function mostAdvancedVoter(host: ClusterHost): NodeId | undefined {
  let heir: NodeId | undefined
  let match = -1
  for (const voter of host.node.configuration.voters) {
    const progress = host.node.progress(voter)
    if (progress === undefined || !host.runs(voter as NodeId) || progress.matchIndex <= match) continue
    heir = voter as NodeId
    match = progress.matchIndex
  }
  return heir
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
