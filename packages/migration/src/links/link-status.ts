/** Where each link of a migration runs, and which links keep the migration from finishing. */
import { isDeepStrictEqual } from 'node:util'
import { ok, type Result } from '@warren/kernel'
import type { Place } from '@warren/operations'
import { SHOVEL } from '@warren/shovel'
import type { ListedConnection, RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { isFederationQueue, keyOf, type NamedQueue } from '../state/migration-exchanges.ts'
import {
  BROKER_OF,
  type BrokerName,
  type MigratedLink,
  type MigrationRecord,
  otherSide,
  type Side,
  STEP_TO,
  TITLE_OF,
} from '../state/migration-record.ts'
import { linkBrokers, linkKey, linkProblems, linkTitle } from './link-broker.ts'

export type LinkProgress = NamedQueue & {
  /** `shovel` or `federation-upstream`. */
  readonly component: string
  /** A link that reads from its own broker runs on both until the migration is finished. */
  readonly runs_on: BrokerName | 'both'
  /** Why the link does not run on the destination broker although it should; otherwise null. */
  readonly problem: string | null
}

/** The consumers and messages of a queue on each broker. */
type QueueState = NamedQueue &
  Readonly<Record<`${'consumers' | 'messages'}_on_${BrokerName}`, number>> & { readonly to: string | null }

export function linkRow({ component, vhost, name, runsOn }: Omit<MigratedLink, Side>): Omit<LinkProgress, 'problem'> {
  return { component, vhost, name, runs_on: runsOn === 'both' ? runsOn : BROKER_OF[runsOn] }
}

export async function linkProgress(
  place: Place,
  rabbitmq: RabbitmqApi,
  { goal, links = [] }: MigrationRecord,
): Promise<Result<readonly LinkProgress[], string>> {
  const { source, target } = linkBrokers(place, rabbitmq, goal)
  const problems = await linkProblems(place.app.metadata, target, links)
  if (!problems.ok) return problems
  const [sourceLinks, targetLinks] = [await source.list(), await target.list()]
  if (!sourceLinks.ok) return sourceLinks
  if (!targetLinks.ok) return targetLinks
  const [onSource, onTarget] = [new Set(sourceLinks.value.map(linkKey)), new Set(targetLinks.value.map(linkKey))]
  const again = `run ${STEP_TO[goal]} again`
  const known = links.flatMap((link) => {
    const key = linkKey(link)
    const isPending = link.runsOn === source.side || (link.runsOn === goal && onSource.has(key))
    if (isPending) return { ...linkRow({ ...link, runsOn: source.side }), problem: null }
    // The operator may delete a link for good, from both brokers.
    if (!onSource.has(key) && !onTarget.has(key)) return []
    return { ...linkRow(link), problem: onTarget.has(key) ? (problems.value.get(key) ?? null) : again }
  })
  const saved = new Set(links.map(linkKey))
  const added = sourceLinks.value.filter((link) => !saved.has(linkKey(link)))
  const problem = `it is new, so ${again}`
  return ok([...known, ...added.map((link) => ({ ...linkRow({ ...link, runsOn: source.side }), problem }))])
}

/** The state of each downstream broker's federation link. */
export function downstreamLinks({ goal, drainedDownstream = [] }: MigrationRecord, queues: readonly QueueState[]) {
  const [source, target] = [BROKER_OF[otherSide(goal)], BROKER_OF[goal]]
  return queues
    .filter(({ name, to }) => isFederationQueue(name) && to !== null)
    .map((queue) => ({
      key: keyOf(queue.vhost, queue.name),
      title: `the downstream link of queue "${queue.name}" in vhost "${queue.vhost}"`,
      isOnSource: queue[`consumers_on_${source}`] > 0,
      isOnTarget: queue[`consumers_on_${target}`] > 0,
      hasBacklog: queue[`messages_on_${source}`] > 0,
      isDrained: drainedDownstream.includes(keyOf(queue.vhost, queue.name)),
    }))
}

/** A downstream RabbitMQ deletes its queue when its upstream is changed, and no counter shows what the queue held. */
export function unverifiedLinks(record: MigrationRecord, queues: readonly QueueState[]): readonly string[] {
  const source = TITLE_OF[otherSide(record.goal)]
  return downstreamLinks(record, queues)
    .filter(({ isOnSource, isOnTarget, isDrained }) => isOnTarget && !isOnSource && !isDrained)
    .map(
      ({ title }) =>
        `messages for ${title}: its upstream was changed before ctl migrate status allowed it, so the downstream broker may have deleted messages with its queue on ${source}`,
    )
}

/** One sentence for each link of the source broker, or of a downstream broker, that has not reached the destination. */
export function remainingLinks(
  record: MigrationRecord,
  links: readonly LinkProgress[],
  queues: readonly QueueState[],
): readonly string[] {
  const from = otherSide(record.goal)
  const [source, target] = [TITLE_OF[from], TITLE_OF[record.goal]]
  const own = links.flatMap((link) => {
    if (link.problem !== null) return `${linkTitle(link)} does not run on ${target}: ${link.problem}`
    return link.runs_on === BROKER_OF[from] ? `${linkTitle(link)} is not handed over yet: ${HANDOVER}` : []
  })
  const downstream = downstreamLinks(record, queues).flatMap(({ title, ...link }) => {
    if (!link.isOnSource) {
      // A link that reconnects to the source broker gets its backlog there, which a change of its upstream would delete.
      const step = link.isDrained ? `point its broker at ${target}` : `let it reconnect to ${source}, and ${HANDOVER}`
      const advice = `${step}, or exclude the queue if the link no longer exists`
      return link.isOnTarget ? [] : `${title} is not connected: ${advice}`
    }
    if (!link.isDrained || record.holdsDownstream !== true)
      return `${title} reads from ${source}; do not change its upstream yet: ${HANDOVER}`
    if (link.hasBacklog) return `${title} is receiving its last messages from ${source}`
    return `${title} can move now: change the address of its upstream to ${target}`
  })
  return [...own, ...downstream]
}

const HANDOVER = 'run ctl migrate handover when the clients have moved'

/** Whether the connection to the source broker is one of a migrated link, which has its own entry in the status. */
export function isLinkConnection({ goal, links = [] }: MigrationRecord, { name, host }: ListedConnection): boolean {
  return links.some((link) => {
    const isNamed =
      link.component === SHOVEL
        ? name === `Shovel ${link.name}`
        : name.startsWith(`Federation link (upstream: ${link.name}, `)
    // A link of another broker can have the same name, but it always connects over the network.
    const mayUseNetwork = goal === 'there' || !isDeepStrictEqual(link.here, link.there)
    return isNamed && link.runsOn !== goal && (host === '' || mayUseNetwork)
  })
}
