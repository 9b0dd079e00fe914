/**
 * The finding about a queue or stream that nacks publishes. The nodes of the publishers derive it from their history of
 * refusals when they are asked, so it costs nothing per message.
 */
import { CAUSES, present, type QueueName, type RefusalEntry, type VhostName } from '@warren/kernel'
import type { Place } from '../node/node-control.ts'
import { type Finding, type FindingType, findingOf } from './finding.ts'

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
  return withMergedRefusals(findings)
}

/** The findings that come from refusals, with the facts that have their count and their latest time. */
const MERGED_FACTS: Partial<Record<FindingType, { readonly count: string; readonly last: string }>> = {
  publishes_nacked: { count: 'nacked', last: 'last_nack_at' },
  messages_discarded: { count: 'dropped', last: 'last_drop_at' },
}

/** Leaves one such finding of each type for a queue, with the refusals of all clients and the cause of the latest. */
export function withMergedRefusals(findings: readonly Finding[]): readonly Finding[] {
  const isMerged = ({ type }: Finding): boolean => MERGED_FACTS[type] !== undefined
  const byQueue = Map.groupBy(findings.filter(isMerged), ({ type, object }) => JSON.stringify([type, object]))
  const merged = Array.from(byQueue.values(), (group): Finding => {
    const { count, last } = present(MERGED_FACTS[present(group[0]).type])
    const latest = present(group.toSorted((one, other) => Number(other.facts[last]) - Number(one.facts[last]))[0])
    const total = group.reduce((sum, { facts }) => sum + Number(facts[count]), 0)
    const since = Math.min(...group.map((finding) => Number(finding.since)))
    return { ...latest, since, facts: { ...latest.facts, [count]: total } }
  })
  return [...findings.filter((finding) => !isMerged(finding)), ...merged]
}
