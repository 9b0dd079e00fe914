/**
 * The causes of a lag that a node learns from heartbeats and handshakes. Each node adds them to its own status.
 */
import type { Dependencies } from '../interfaces/dependencies.ts'
import type { StandbyAlarm, StandbyLag } from '../interfaces/status.ts'

type View = Pick<Dependencies, 'cluster' | 'self'>

const RESOURCES = ['memory', 'disk'] as const
const MISMATCHES = ['diverged', 'unauthenticated', 'otherVersion'] as const

export function standbyAlarms({ cluster }: View): readonly StandbyAlarm[] {
  return [...cluster.current.standbyMembers()].flatMap(({ id, name: node }) => {
    const raised = RESOURCES.filter((resource) => cluster.vitals(id)?.alarms.includes(resource))
    return raised.map((resource) => ({ node, resource }))
  })
}

/** Replaces the lag's obstacle by its cause, if this node knows one. */
export function withKnownCause(lag: StandbyLag, view: View): StandbyLag {
  const { cluster, self } = view
  if (lag.obstacle === undefined) return lag

  const ownSite = cluster.current.member(self)?.site
  const otherSite = [...cluster.current.allMembers()].filter(({ site }) => site !== ownSite)
  for (const mismatch of MISMATCHES) {
    const nodes = otherSite.filter(({ id }) => cluster.mismatch(id) === mismatch).map(({ name }) => name)
    if (nodes.length === 0) continue

    // DIVERGENCE-3. A lag that was measured in another history says nothing about this one.
    const known = mismatch === 'diverged' ? { ...lag, ageMs: undefined, confirmedBeforeMs: undefined } : lag
    return { ...known, obstacle: { kind: 'mismatch', mismatch, nodes } }
  }

  const alarms = standbyAlarms(view)
  const { obstacle } = lag
  const isCopying = obstacle.kind === 'firstCopy' || obstacle.kind === 'catchingUp'
  if (!isCopying || alarms.length === 0) return lag
  return { ...lag, obstacle: { kind: 'standbyAlarm', alarms, queues: obstacle.queues } }
}
