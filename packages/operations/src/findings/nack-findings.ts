/**
 * The finding about a queue or stream that nacks publishes. The nodes of the publishers derive it from their history of
 * refusals when they are asked, so it costs nothing per message.
 */
import { CAUSES, present, type QueueName, type RefusalEntry, type VhostName } from '@warren/kernel'
import type { Place } from '../node/node-control.ts'
import { type Finding, findingOf } from './finding.ts'

/** The finding ends this long after the last nack. */
const LAST_NACK_WITHIN_MS = 60_000

/**
 * A failure of a node or disk has a finding of its own, which ends with the failure, so its nacks are not reported. Nor
 * are those of a deleted queue, because a new queue may have its name.
 */
export function nackFindings({ app }: Place, wallMs = Date.now()): readonly Finding[] {
  const isReported = ({ outcome, cause, lastAtMs }: RefusalEntry): boolean =>
    outcome === 'nack' &&
    cause !== 'queueDeleted' &&
    CAUSES[cause].group !== 'failure' &&
    wallMs - lastAtMs <= LAST_NACK_WITHIN_MS
  const findings = [...app.clients.refusalHistory.entries()].filter(isReported).flatMap((entry) => {
    const queue = app.metadata.queue(entry.vhost as VhostName, entry.queue as QueueName) // The names are only looked up.
    if (queue === undefined) return []
    const { cause, count, firstAtMs, lastAtMs } = entry
    const { meaning, remedy } = CAUSES[cause]
    const facts = { nacked: count, last_nack_at: lastAtMs, cause, meaning, remedy }
    return findingOf('publishes_nacked', { kind: 'queue', vhost: queue.vhost, name: queue.name }, facts, firstAtMs)
  })
  return withMergedNacks(findings)
}

/** Leaves one `publishes_nacked` for each queue, with the nacks of all publishers and the cause of the latest. */
export function withMergedNacks(findings: readonly Finding[]): readonly Finding[] {
  const isNack = ({ type }: Finding): boolean => type === 'publishes_nacked'
  const byQueue = Map.groupBy(findings.filter(isNack), ({ object }) => JSON.stringify(object))
  const merged = Array.from(byQueue.values(), (group): Finding => {
    const [latest] = group.toSorted(
      (one, other) => Number(other.facts['last_nack_at']) - Number(one.facts['last_nack_at']),
    )
    const nacked = group.reduce((sum, { facts }) => sum + Number(facts['nacked']), 0)
    const since = Math.min(...group.map((finding) => Number(finding.since)))
    return { ...present(latest), since, facts: { ...present(latest).facts, nacked } }
  })
  return [...findings.filter((finding) => !isNack(finding)), ...merged]
}
