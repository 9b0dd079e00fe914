/** Removes a migration's objects from both brokers, and lists the operator's remaining steps. */
import {
  type ExchangeName,
  fail,
  ok,
  type PolicyName,
  type QueueName,
  type Result,
  type UserName,
  type VhostName,
} from '@warren/kernel'
import { type Metadata, suspendCommand } from '@warren/model'
import { type JsonObject, type Place, sectionOf } from '@warren/operations'
import { carriedQueues, lastingQueues } from './carrying/carried-queue.ts'
import { clearShovels } from './carrying/migration-shovels.ts'
import { ownDefinitions } from './definitions/returned-definitions.ts'
import { linkBrokers, linkTitle, storeOnWarren } from './links/link-broker.ts'
import { removeLink } from './links/link-handover.ts'
import { namesOf } from './migration-status.ts'
import { RabbitmqApi } from './rabbitmq/rabbitmq-api.ts'
import { isFederationQueue, isMigrationObject, keyOf, type NamedQueue } from './state/migration-exchanges.ts'
import { type MigrationRecord, NO_QUORUM, otherSide, TITLE_OF } from './state/migration-record.ts'
import { streamsOnWarren } from './streams/migrated-streams.ts'

const AT_ONCE = 16
const ROUNDS_MAX = 3
/**
 * The deletion order. The queue must outlive the exchanges whose unroutable messages it saves, and a RabbitMQ 3.10
 * queue can crash if it is deleted at the same time as an exchange that it is bound to.
 */
const KINDS = ['exchanges', 'queues', 'policies'] as const

type MigrationObject = NamedQueue & { readonly kind: (typeof KINDS)[number] }

/** Removes what the migration created on both brokers. Resolves to a warning for each harmless leftover. */
export async function cleanUp(place: Place, record: MigrationRecord): Promise<Result<readonly string[], string>> {
  if (!(await clearShovels(place.app))) return fail(`${NO_QUORUM}; run finish again`)
  return ok([...(await cleanUpWarren(place)), ...(await cleanUpRabbitmq(record))])
}

async function cleanUpWarren({ app }: Place): Promise<readonly string[]> {
  const failures: string[] = []
  const definitions = ownDefinitions(app.metadata)
  for (const { vhost, name } of leftoversIn(definitions, 'exchanges')) {
    // The names here and below come from the metadata.
    const place = { vhost: vhost as VhostName, name: name as ExchangeName }
    const outcome = await app.propose({ kind: 'deleteExchange', ...place, ifUnused: false })
    if (!outcome.ok) failures.push(`exchange "${place.name}" was not deleted from Warren: ${outcome.error.kind}`)
  }
  for (const { vhost, name } of leftoversIn(definitions, 'queues')) {
    const queue = app.metadata.queue(vhost as VhostName, name as QueueName)
    const deleted = queue && (await app.deleteQueue(queue, { ifUnused: false, ifEmpty: true }))
    if (deleted?.ok === false)
      failures.push(`queue "${name}" in vhost "${vhost}" was not deleted from Warren: it may hold messages`)
  }
  for (const { vhost, name } of leftoversIn(definitions, 'policies')) {
    const outcome = await app.propose({ kind: 'clearPolicy', vhost: vhost as VhostName, name: name as PolicyName })
    if (!outcome.ok) failures.push(`policy "${name}" was not deleted from Warren: ${outcome.error.kind}`)
  }
  return failures
}

/**
 * Checks the result in the definitions instead of trusting the responses. RabbitMQ 3.10 reports a queue as deleted even
 * if its process crashed and was restarted, and the response to a successful deletion can be lost.
 */
async function cleanUpRabbitmq({ api }: MigrationRecord): Promise<readonly string[]> {
  const found = RabbitmqApi.at(api)
  if (!found.ok) return [found.error]
  const rabbitmq = found.value
  /** The last error of each object, by `keyOf` kind, vhost and name. */
  const refusals = new Map<string, string>()
  const remove = async ({ kind, vhost, name }: MigrationObject): Promise<void> => {
    const removed = await rabbitmq.remove(kind, { vhost, name })
    if (!removed.ok) refusals.set(keyOf(kind, vhost, name), removed.error)
  }
  for (let round = 0; ; round += 1) {
    const definitions = await rabbitmq.definitions()
    if (!definitions.ok) return [`the migration's exchanges and queues may remain on RabbitMQ: ${definitions.error}`]
    const left = KINDS.flatMap((kind) => leftoversIn(definitions.value, kind).map((one) => ({ kind, ...one })))
    if (left.length === 0 || round === ROUNDS_MAX)
      return left.map(({ kind, vhost, name }) => {
        const reason = refusals.get(keyOf(kind, vhost, name)) ?? 'RabbitMQ reported it as deleted, but still lists it'
        return `${kind === 'policies' ? 'policy' : kind.slice(0, -1)} "${name}" in vhost "${vhost}" remains on RabbitMQ: ${reason}`
      })
    for (const kind of KINDS) {
      const ofKind = left.filter((one) => one.kind === kind)
      for (let at = 0; at < ofKind.length; at += AT_ONCE) await Promise.all(ofKind.slice(at, at + AT_ONCE).map(remove))
    }
  }
}

/** The migration's own objects, and the queues of federation links that nothing routes to except the migration. */
function leftoversIn(definitions: JsonObject, kind: MigrationObject['kind']): readonly NamedQueue[] {
  const ownExchanges = sectionOf(definitions, 'exchanges').filter(isMigrationObject)
  const own = new Set(ownExchanges.map(({ vhost, name }) => keyOf(vhost, name)))
  const bindings = sectionOf(definitions, 'bindings').filter(({ vhost, source }) => !own.has(keyOf(vhost, source)))
  const bound = new Set(bindings.map(({ vhost, destination }) => keyOf(vhost, destination)))
  const isAbandoned = ({ vhost, name }: JsonObject): boolean =>
    kind === 'queues' && isFederationQueue(String(name)) && !bound.has(keyOf(vhost, name))
  return sectionOf(definitions, kind)
    .filter((item) => isMigrationObject(item) || isAbandoned(item))
    .map(({ vhost, name }) => ({ vhost: String(vhost), name: String(name) }))
}

/** Removes the source's copies of the links that have run on both brokers (RELINK-1). Returns the failures. */
export async function removeSourceLinks(
  place: Place,
  rabbitmq: RabbitmqApi,
  { goal, links = [] }: MigrationRecord,
): Promise<readonly string[]> {
  const handover = { ...linkBrokers(place, rabbitmq, goal), place, sourceClusterName: place.app.metadata.clusterName }
  const failures: string[] = []
  for (const link of links.filter(({ runsOn }) => runsOn === 'both')) {
    const removed = await removeLink(handover, link)
    if (!removed.ok) failures.push(removed.error)
  }
  return failures
}

/**
 * For a forced finish, which leaves the links where they are. Those that Warren lacks are stored suspended, because
 * the migration's record may have their only definition. Returns the steps that remain.
 */
export async function keepLinks(
  { app }: Place,
  { goal, links = [] }: MigrationRecord,
): Promise<Result<readonly string[], string>> {
  const steps: string[] = []
  for (const link of links.filter(({ runsOn }) => runsOn !== goal)) {
    const isStored = app.metadata.parameter({ ...link, vhost: link.vhost as VhostName }) !== undefined // Only looked up.
    if (!isStored && link.runsOn !== 'both' && app.metadata.vhost(link.vhost as VhostName) !== undefined) {
      const suspended = await app.propose(suspendCommand(link, 'migration'))
      if (!suspended.ok || !(await storeOnWarren(app, link)).ok) return fail(`${NO_QUORUM}; run finish again`)
    }
    const next = goal === 'here' ? 'start its copy on Warren with ctl resume_link' : 'create it on RabbitMQ'
    const source = TITLE_OF[otherSide(goal)]
    steps.push(`Delete ${linkTitle(link)} from ${source}${link.runsOn === 'both' ? '' : `, after you ${next}`}.`)
  }
  return ok(steps)
}

/** What a migration cannot do for the operator. It must be called while the migration's shovels exist. */
export function manualSteps(metadata: Metadata, { goal }: MigrationRecord): readonly string[] {
  if (goal === 'there') {
    const streams = streamsOnWarren(metadata)
    const notCopied = `Save the messages that were published to these streams on Warren, which were not copied back: ${namesOf(streams)}.`
    return [...(streams.length === 0 ? [] : [notCopied]), 'Stop Warren, so that no client can return to it.']
  }
  const carried = new Set(carriedQueues(metadata).map(({ vhost, name }) => keyOf(vhost, name)))
  const unreplicated = lastingQueues(metadata).filter(
    ({ vhost, name, settings, mirrors }) =>
      carried.has(keyOf(vhost, name)) && settings.type === 'classic' && mirrors.length === 0,
  )
  const steps: readonly (readonly [isNeeded: boolean, text: string])[] = [
    [true, 'Stop RabbitMQ, so that no client can return to it, and remove it from monitoring and load balancers.'],
    [
      metadata.user('guest' as UserName) !== undefined, // The cast is only for a lookup.
      'Delete the user guest from Warren, unless your clients use it: ctl delete_user guest',
    ],
    [
      unreplicated.length > 0 && [...metadata.members()].length > 1,
      `Add a mirroring policy for the classic queues that must survive the loss of their node: ${namesOf(unreplicated)}.`,
    ],
  ]
  return steps.filter(([isNeeded]) => isNeeded).map(([, text]) => text)
}
