/**
 * Enumerates the outages of three nodes: each history before the outage, each fault of at most one disk, each order and pace
 * of the starts, and one further failure of any node after any step. No run may lose a confirmed message or wait for ever,
 * except as docs/guarantees.md states.
 */
import { describe, expect, test } from 'vitest'
import { DISK_FAULTS, NAMES, QUEUE_TYPES, ThreeNodes } from './three-nodes.arbitrary.ts'

/** Several times the longest run that ends. */
const STEPS_MAX = 300

/** A leads at first. `before` precedes the last confirmed message, and `after` follows it. Then all nodes lose power. */
const HISTORIES = {
  'all replicas are in sync': {},
  'A has an unconfirmed message': { after: (cluster) => cluster.publish(['A']) },
  'A and B have an unconfirmed message': { after: (cluster) => cluster.publish(['A', 'B']) },
  'C has failed earlier': { before: (cluster) => cluster.crash(cluster.node('C')) },
  'A has failed earlier, with an unconfirmed message': {
    before(cluster) {
      cluster.publish(['A'])
      cluster.crash(cluster.node('A'))
    },
    after: (cluster) => cluster.publish([cluster.record.leader]),
  },
  'C, B and A stop in order': {
    before: (cluster) => cluster.stop(cluster.node('C')),
    after(cluster) {
      for (const id of 'BA') cluster.stop(cluster.node(id))
    },
  },
}

/** The traces that an older disk can leave on the other nodes. Each includes the earlier ones. */
const RECORDS = ['nothing', 'markers', 'peer records', 'a later incarnation']

const DISKS = [
  { fault: 'intact', record: 'markers' },
  ...NAMES.flatMap((node) => [
    ...RECORDS.map((record) => ({ node, fault: 'older', record })),
    { node, fault: 'empty', record: 'markers' },
    { node, fault: 'without log files', record: 'markers' },
  ]),
]

const ORDERS = ['ABC', 'ACB', 'BAC', 'BCA', 'CAB', 'CBA']

/** Each function takes the first step that is possible. `startNext` starts the next node of the order. */
const PACES = {
  'one after another': (cluster, nodes, startNext) =>
    cluster.runRaft() ||
    cluster.detectFailure() ||
    nodes.some(
      (node) => cluster.recover(node) || cluster.compare(node) || cluster.announce(node) || cluster.serve(node),
    ) ||
    startNext(),
  'in lockstep, and failures are detected late': (cluster, nodes, startNext) =>
    startNext() ||
    cluster.runRaft() ||
    ['recover', 'compare', 'announce', 'serve'].some((step) => nodes.some((node) => cluster[step](node))) ||
    cluster.detectFailure(),
}

function settle(cluster): void {
  for (let steps = 0; PACES['one after another'](cluster, cluster.nodes, () => false); steps += 1)
    if (steps > STEPS_MAX) throw new Error(`the history does not settle: ${cluster.trace.join('; ')}`)
}

/** Returns the cluster with all nodes down. */
function afterOutage({ type, history, disk: { node: id, fault, record } }) {
  const cluster = new ThreeNodes(type)
  const node = cluster.node(id)
  const traces = RECORDS.slice(0, RECORDS.indexOf(record) + 1)
  settle(cluster)
  cluster.publish()

  let snapshot: object | undefined
  if (traces.includes('a later incarnation')) {
    snapshot = { ...node.disk }
    cluster.crash(node)
    cluster.start(node)
    settle(cluster)
  }
  HISTORIES[history].before?.(cluster)
  settle(cluster)
  snapshot ??= { ...node?.disk }
  cluster.publish()
  if (traces.includes('markers')) cluster.appendMarkers()
  if (traces.includes('peer records')) cluster.storePeerRecords()
  HISTORIES[history].after?.(cluster)

  for (const each of cluster.nodes) cluster.crash(each)
  if (node !== undefined) node.disk = DISK_FAULTS[fault](node.disk, snapshot)
  return cluster
}

/** `failure.node` fails after `failure.step` steps, and starts again when the others can do no more without it. */
function run(scenario, failure?) {
  const cluster = afterOutage(scenario)
  const nodes = [...scenario.order].map((id) => cluster.node(id))
  const waiting = [...nodes]
  let hasPublished = false
  const startNext = (): boolean => {
    // A client publishes as soon as it can, so that a later verdict could also lose a message from after the outage.
    if (cluster.canConfirm && !hasPublished) {
      hasPublished = true
      cluster.publish()
      return true
    }
    const node = waiting.shift()
    if (node !== undefined) cluster.start(node)
    return node !== undefined
  }

  /** The nodes that could have failed after each step. */
  const failures = []
  const step = (): boolean => PACES[scenario.pace](cluster, nodes, startNext)
  let steps = 0
  for (; steps < STEPS_MAX && step(); steps += 1) {
    if (steps === failure?.step) cluster.crash(cluster.node(failure.node))
    if (failure === undefined)
      failures.push(...nodes.flatMap(({ id, isMember }) => (isMember ? { node: id, step: steps } : [])))
  }
  const continuesWithoutFailedNode = cluster.canConfirm
  if (failure !== undefined) waiting.push(cluster.node(failure.node))
  while (steps < STEPS_MAX && step()) steps += 1
  return { cluster, failures, continuesWithoutFailedNode, hasEnded: steps < STEPS_MAX }
}

/** Returns `safe`, the name of an exception that guarantees.md states, or a violation. */
function outcomeOf({ type, history, disk }, { cluster, continuesWithoutFailedNode, hasEnded }): string {
  if (!hasEnded) return 'violation: the nodes never settle'
  if (!cluster.canConfirm) {
    // The replicas that remain may lack messages, so an operator must remove the member ("Failures" in
    // docs/guarantees.md). A quorum queue or stream always has a second complete replica.
    return type === 'mirrored' && cluster.hasOnlyEmptyCompleteReplicas
      ? 'the only complete replica is empty'
      : 'violation: waits for ever'
  }
  const isInSync = ({ id, disk }) => disk.isEmpty || cluster.record.syncSet.includes(id)
  if (!cluster.nodes.every(isInSync)) return 'violation: a replica never catches up'

  const lost = cluster.confirmed.filter(
    (message) => !cluster.leader.has(message) && !cluster.republished.includes(message),
  )
  if (lost.length > 0) {
    const hasLeftNoRecord = disk.fault === 'older' && disk.record === 'nothing'
    const isStated = hasLeftNoRecord && lost.every((message) => cluster.missedWhileStopped.includes(message))
    return isStated ? 'a restored disk has served without a record' : `violation: loses ${lost}`
  }

  // With fewer replicas in sync or a faulty disk, see "Failover just after an outage" in guarantee-limits.md.
  const mustContinue = type !== 'mirrored' && disk.fault === 'intact' && HISTORIES[history].before === undefined
  return mustContinue && !continuesWithoutFailedNode ? 'violation: a majority waits for the failed node' : 'safe'
}

describe.each(QUEUE_TYPES)('%s', (type) => {
  test.each(Object.keys(HISTORIES))('no outage loses a confirmed message or waits for ever if %s', (history) => {
    const outcomes = {}
    for (const disk of DISKS) {
      for (const scenario of ORDERS.flatMap((order) =>
        Object.keys(PACES).map((pace) => ({ type, history, disk, order, pace })),
      )) {
        for (const failure of [undefined, ...run(scenario).failures]) {
          const result = run(scenario, failure)
          const outcome = outcomeOf(scenario, result)
          outcomes[outcome] = (outcomes[outcome] ?? 0) + 1
          if (outcome.startsWith('violation'))
            expect.fail(`${outcome}: ${JSON.stringify({ ...scenario, failure })} ${result.cluster.trace.join('; ')}`)
        }
      }
    }
    expect(outcomes.safe).toBeGreaterThan(1_000)
  })
})
