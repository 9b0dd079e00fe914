/** The metrics of a standby site. Every node of both sites reports the `standby_` ones, so aggregate them with `max`. */
import { type AppControl, type StandbyFacts, standbyFacts } from '@warren/operations'
import { familyLines } from './exposition.ts'

/** A value of null has no sample. */
type Gauge<Subject> = readonly [name: string, help: string, value: (subject: Subject) => number | null]

const OF_NODE: readonly Gauge<AppControl>[] = [
  ['node_is_standby', 'is 1 if this node belongs to the standby site', ({ isStandby }) => Number(isStandby)],
  [
    'node_kept_messages',
    'Messages on this node that wait for an operator after a promotion',
    (app) => app.savedMessages.keptCount(),
  ],
]

const OF_SITE: readonly Gauge<StandbyFacts>[] = [
  [
    'standby_copy_complete',
    'is 1 once the first copy to the standby site is complete',
    (facts) => Number(facts.lag_seconds !== null),
  ],
  [
    'standby_lag_seconds',
    'Lag of the standby site; absent until its first copy is complete',
    (facts) => facts.lag_seconds,
  ],
  ['standby_lag_bytes', 'Estimate of the bytes that the standby site lacks', (facts) => facts.lag_bytes],
  [
    'standby_queues_behind',
    'Queues and streams that are being copied to the standby site',
    (facts) => facts.queues_behind,
  ],
  ['standby_nodes', 'Nodes of the standby site', (facts) => standbyNodes(facts).length],
  [
    'standby_nodes_reachable',
    'Nodes of the standby site that this node can reach',
    (facts) => standbyNodes(facts).filter(({ reachable }) => reachable).length,
  ],
  ['standby_switchover_in_progress', 'is 1 during a switchover', (facts) => Number(facts.switchover !== null)],
]

export function* standbyMetricLines(prefix: string, app: AppControl): Iterable<string> {
  yield* gaugeLines(prefix, OF_NODE, app)
  yield* gaugeLines(prefix, OF_SITE, app.metadata.standbySite === undefined ? undefined : standbyFacts(app))
}

function* gaugeLines<Subject>(
  prefix: string,
  gauges: readonly Gauge<Subject>[],
  subject: Subject | undefined,
): Iterable<string> {
  for (const [name, help, valueIn] of gauges) {
    const value = subject === undefined ? null : valueIn(subject)
    yield* familyLines(prefix, { name, type: 'gauge', help }, value === null ? [] : [{ labels: '', value }])
  }
}

function standbyNodes({ nodes }: StandbyFacts): StandbyFacts['nodes'] {
  return nodes.filter(({ role }) => role === 'standby')
}
