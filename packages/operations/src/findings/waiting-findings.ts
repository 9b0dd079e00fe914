/** The finding about publishes without confirms that wait on this node, or that it drops because too many do. */
import type { QueueName, QueueUid, VhostName } from '@warren/kernel'
import type { Place } from '../node/node-control.ts'
import { type Finding, findingOf } from './finding.ts'

/** A failover makes publishes wait for less than this. */
const WAITED_MS_MIN = 10_000
/** The finding is an error for this long after the last drop. */
const LAST_DROP_WITHIN_MS = 60_000

/** The publishes that have yet to be routed belong to their vhost. */
export function waitingFindings({ app, node }: Place, wallMs = Date.now()): readonly Finding[] {
  const drops = new Map<QueueUid, number>()
  for (const { cause, outcome, vhost, queue, count, lastAtMs } of app.clients.refusalHistory.entries()) {
    if (cause !== 'outageBufferFull' || outcome !== 'drop' || wallMs - lastAtMs > LAST_DROP_WITHIN_MS) continue
    const uid = app.metadata.queue(vhost as VhostName, queue as QueueName)?.uid // The names are only looked up.
    if (uid !== undefined) drops.set(uid, (drops.get(uid) ?? 0) + count)
  }

  const waiting = app.clients.listWaitingPublishes()
  const awaited = new Set(waiting.map(({ uid }) => uid))
  const neverAdmitted = [...drops.keys()].flatMap((uid) => {
    const queue = awaited.has(uid) ? undefined : app.metadata.queueByUid(uid)
    return queue === undefined ? [] : { vhost: queue.vhost, uid: queue.uid, messages: 0, bytes: 0, waitedMs: 0 }
  })

  return [...waiting, ...neverAdmitted].flatMap(({ vhost, uid, messages, bytes, waitedMs }) => {
    const dropped = uid === undefined ? 0 : (drops.get(uid) ?? 0)
    const name = uid === undefined ? vhost : app.metadata.queueByUid(uid)?.name
    if (name === undefined || (waitedMs < WAITED_MS_MIN && dropped === 0)) return []
    const object = { kind: uid === undefined ? 'vhost' : 'queue', vhost, name } as const
    const finding = findingOf(
      'publishes_waiting',
      object,
      { node: node.name, messages, bytes, dropped },
      wallMs - waitedMs,
    )
    return dropped === 0 ? finding : { ...finding, severity: 'error' as const }
  })
}
