/**
 * Starts links on the target broker and removes them from the source broker. Every step can be repeated.
 *
 * RELINK-1 A link that reads from its own broker runs on both brokers, from before any client moves until `finish`.
 * Each copy reads the publishes of its own broker.
 * RELINK-2 A link that reads from another broker is removed from the source only after its copy runs on the target.
 * RELINK-3 If such a link has a queue of its own on the other broker, it is removed only after that queue has been
 * empty since the copy started. Every later message is in the queue of the copy too.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { errorMessage, fail, ok, type Result, type VhostName } from '@warren/kernel'
import type { Place } from '@warren/operations'
import {
  addressesOf,
  type ClientConnection,
  deleteQueue,
  findQueue,
  parseBrokerAddress,
  Refused,
  SHOVEL,
  storedBacklogOf,
  upstreamQueueOf,
} from '@warren/shovel'
import type { MigratedLink } from '../state/migration-record.ts'
import { withConnection } from './link-addresses.ts'
import { type LinkBroker, type LinkBrokers, linkKey, linkProblems, linkTitle, subjectsOf } from './link-broker.ts'

export interface Handover extends LinkBrokers {
  readonly place: Place
  readonly sourceClusterName: string
}

/** The queues in which messages wait for a link, on the broker from which it reads. */
interface LinkQueues {
  readonly addresses: readonly string[]
  readonly vhost: string
  readonly names: readonly string[]
}

/** Allows for several attempts with the default reconnect delay of five seconds. */
const START_MS = 30_000
const DRAIN_MS = 60_000
/** Unacknowledged messages do not count in a queue's length. A link that is not blocked settles them within this time. */
const SETTLE_MS = 3_000
const POLL_MS = 250

/** Resolves when all `links` run on the broker. */
export async function startLinks(
  { app }: Place,
  broker: LinkBroker,
  links: readonly MigratedLink[],
): Promise<Result<void, string>> {
  for (const link of links) {
    const present = await broker.valueOf(link)
    // RabbitMQ restarts a link whenever its parameter is set, which deletes the link's temporary queue.
    const set = !present.ok || isDeepStrictEqual(present.value, link[broker.side]) ? present : await broker.set(link)
    if (!set.ok) return fail(`${linkTitle(link)} cannot be created on ${broker.title}: ${set.error}`)
  }
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const problems = await linkProblems(app.metadata, broker, links)
    if (!problems.ok) return problems
    const late = links.filter((link) => problems.value.has(linkKey(link)))
    if (late.length === 0) return ok(undefined)
    if (waitedMs >= START_MS) {
      const lineOf = (link: MigratedLink): string =>
        `${linkTitle(link)} does not run on ${broker.title}: ${problems.value.get(linkKey(link))}`
      return fail(late.map(lineOf).join('\n'))
    }
    await sleep(POLL_MS)
  }
}

/** For a link that reads from another broker. */
export async function handOverLink(handover: Handover, link: MigratedLink): Promise<Result<void, string>> {
  const { place, source, target } = handover
  const onSource = await source.valueOf(link)
  if (!onSource.ok) return onSource
  // A copy would duplicate every message for as long as the source's link cannot be drained.
  if (link.component !== SHOVEL && (await source.isBlocking()))
    return fail(`${linkTitle(link)} was not handed over: ${blockageOf(source)}`)
  const started = await startLinks(place, target, [link]) // The copy runs before the original stops (RELINK-2).
  if (!started.ok) {
    // A copy that started later would duplicate every message until the next handover.
    if (onSource.value !== undefined) await target.remove(link)
    return started
  }
  try {
    await drain(handover, link) // The copy lacks the messages from before its start (RELINK-3).
  } catch (error) {
    const consequence = 'runs on both brokers, so its messages arrive twice until a handover succeeds'
    return fail(`${linkTitle(link)} ${consequence}: ${errorMessage(error)}`)
  }
  return removeLink(handover, link)
}

/** Removes the link from the source broker, and the queues of its federation links, which would grow without limit. */
export async function removeLink(handover: Handover, link: MigratedLink): Promise<Result<void, string>> {
  const { place, source } = handover
  const queues = queuesOf(handover, link)
  const removed = await source.remove(link)
  if (!removed.ok) return fail(`${linkTitle(link)} cannot be deleted from ${source.title}: ${removed.error}`)
  // A shovel deletes its own backlog, and the queues within RabbitMQ are retired with it.
  if (link.component === SHOVEL || (link.runsOn === 'both' && source.side === 'there')) return ok(undefined)
  try {
    await withQueues(place, queues, async (connection) => {
      for (const name of queues.names) await deleteQueue(connection, name)
    })
    return ok(undefined)
  } catch (error) {
    return fail(`delete the queues "${queues.names.join('", "')}" on the upstream: ${errorMessage(error)}`)
  }
}

/** Rejects if the source's link does not empty its queues in time. */
async function drain(handover: Handover, link: MigratedLink): Promise<void> {
  const { place, source } = handover
  const queues = queuesOf(handover, link)
  await withQueues(place, queues, async (connection) => {
    // The second round shows that no message was requeued.
    for (let round = 0; round < 2; round += 1) {
      for (const name of queues.names) await awaitEmpty(handover, link, () => readyIn(connection, name), name)
      if (round === 0) await sleep(SETTLE_MS)
    }
    if (await source.isBlocking()) throw new Error(blockageOf(source))
  })
}

function blockageOf({ title }: LinkBroker): string {
  return `${title} has an alarm or a stopped node, or does not accept the link's messages. End the alarm, and start or forget the node`
}

async function awaitEmpty(
  { source }: Handover,
  link: MigratedLink,
  ready: () => Promise<number>,
  queue: string,
): Promise<void> {
  for (let waitedMs = 0, count = await ready(); count > 0; waitedMs += POLL_MS, count = await ready()) {
    if (waitedMs >= DRAIN_MS) throw new Error(`the queue "${queue}" on the other broker still has ${count} messages`)
    const present = waitedMs === 0 ? await source.valueOf(link) : undefined
    // Only the source's link can deliver these messages, so a link that was deleted too early is restored.
    if (present?.ok && present.value === undefined) await source.set(link)
    await sleep(POLL_MS)
  }
}

async function readyIn(connection: ClientConnection, queue: string): Promise<number> {
  try {
    return (await findQueue(connection, queue)).ready
  } catch (error) {
    if (error instanceof Refused && error.isNotFound) return 0
    throw error
  }
}

async function withQueues(
  place: Place,
  queues: LinkQueues,
  work: (connection: ClientConnection) => Promise<void>,
): Promise<void> {
  if (queues.names.length > 0) await withConnection(place, { ...queues, name: 'Migration handover' }, work)
}

/** The queues of the source broker's copy. Warren must have the link at this time. */
function queuesOf({ place: { app }, source, sourceClusterName }: Handover, link: MigratedLink): LinkQueues {
  if (link.component === SHOVEL) {
    const stored = app.metadata.parameter({ ...link, vhost: link.vhost as VhostName }) // Only looked up.
    const backlog = source.side === 'here' && stored !== undefined ? storedBacklogOf(app.metadata, stored) : undefined
    const isQueue = backlog !== undefined && backlog.subscription === undefined
    return { addresses: addressesOf(link.here['src-uri']), vhost: '/', names: isQueue ? [backlog.queue] : [] }
  }
  const addresses = addressesOf(link.here['uri'])
  const first = parseBrokerAddress(addresses[0] ?? '', link.vhost)
  const names = subjectsOf(app.metadata, link)
    .filter(({ kind }) => kind === 'exchange')
    .map((subject) => upstreamQueueOf(subject, first.ok ? first.value.vhost : link.vhost, sourceClusterName))
  return { addresses, vhost: link.vhost, names }
}
