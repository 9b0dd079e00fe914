/** Decides how each shovel and federation upstream of the source broker moves, or why it cannot. Changes nothing. */
import { isDeepStrictEqual } from 'node:util'
import { fail, ok, type Result } from '@warren/kernel'
import { flagFor, hasCapability, type Json, type LinkName, type Metadata, suspensionOf } from '@warren/model'
import { isJsonObject, type JsonObject, type Place, sectionOf } from '@warren/operations'
import {
  addressesOf,
  isAmqp10,
  isBacklogName,
  NO_VHOST,
  parseBrokerAddress,
  SHOVEL,
  shovelFaults,
  shownAddress,
  UPSTREAM,
  upstreamFaults,
} from '@warren/shovel'
import type { Difference } from '../definitions/adapted-definitions.ts'
import { argumentsOf, typeOf } from '../definitions/definitions-file.ts'
import type { RabbitmqApi, RabbitmqConsumer, RabbitmqOverview } from '../rabbitmq/rabbitmq-api.ts'
import { isFederationQueue, migrationExchange, type NamedQueue, withoutObjects } from '../state/migration-exchanges.ts'
import { type MigratedLink, migrationOf, type Side } from '../state/migration-record.ts'
import { type KnownBroker, type KnownBrokers, moveEnd } from './link-addresses.ts'
import { isLink, linkBrokers, linkKey, linkTitle, nameOfLink, objectIn } from './link-broker.ts'

export interface LinkPlan {
  readonly links: readonly MigratedLink[]
  readonly obstacles: readonly string[]
  readonly differences: readonly Difference[]
}

interface LinkSituation {
  readonly goal: Side
  readonly overview: RabbitmqOverview
  readonly definitions: Readonly<Record<Side, JsonObject>>
}

type DefinedLink = LinkName & { readonly value: JsonObject }

/** The links are stored in the migration's record. */
const LINKS_MAX = 1_000
const AT_ONCE = 16
const AMQP10_TOPIC = /^(?:topic:\/\/|\/topic\/|\/exchanges?\/)/

export async function planLinks(place: Place, rabbitmq: RabbitmqApi, situation: LinkSituation): Promise<LinkPlan> {
  const { metadata } = place.app
  const brokers = knownBrokers(place, rabbitmq, situation)
  // A suspended link is a copy from an import: the migration replaces it, and does not start it on RabbitMQ.
  const sides = {
    here: linksIn(situation.definitions.here, (link) => suspensionOf(metadata, link) === undefined),
    there: linksIn(situation.definitions.there, () => true),
  }
  const [onSource, onTarget] = [sides[brokers.source.broker.side], sides[situation.goal]]
  const refuse = (obstacle: string): LinkPlan => ({ links: [], obstacles: [obstacle], differences: [] })
  if (onSource.size > LINKS_MAX) return refuse(`at most ${LINKS_MAX} links can be migrated, not ${onSource.size}`)
  if (onSource.size > 0 && !hasCapability(metadata.featureFlags, 'migratesLinks')) return refuse(NEEDS_FLAG)

  const known = migrationOf(metadata)
  const saved = new Map(known?.links?.map((link) => [linkKey(link), link]))
  const links = [...saved].flatMap(([key, link]): MigratedLink | [] => {
    if (onSource.has(key)) return []
    const copy = onTarget.get(key)?.value
    if (copy !== undefined) return { ...link, [situation.goal]: copy }
    // A link that was deleted before its handover is created from the saved definition, in either direction.
    const isPending = link.runsOn !== 'both' && link.runsOn !== known?.goal
    return isPending ? { ...link, runsOn: brokers.source.broker.side } : []
  })
  const obstacles: string[] = []
  const defined = [...onSource.values()]
  for (let at = 0; at < defined.length; at += AT_ONCE) {
    const planned = defined.slice(at, at + AT_ONCE).map(async (link) => {
      const existing = { saved: saved.get(linkKey(link)), onTarget: onTarget.get(linkKey(link))?.value }
      return { link, result: await planLink(brokers, link, existing, situation) }
    })
    for (const { link, result } of await Promise.all(planned)) {
      if (result.ok) links.push(result.value)
      else obstacles.push(`${linkTitle(link)} ${result.error}`)
    }
  }
  obstacles.push(...(await brokerObstacles(brokers, links)), ...(await staticShovelObstacles(brokers, defined)))
  return { links, obstacles, differences: links.flatMap((link) => addressChanges(link, brokers)) }
}

const NEEDS_FLAG = `shovels and federation links can be migrated once all nodes are upgraded: ctl enable_feature_flag ${flagFor('migratesLinks')}`

/** Why federation links of downstream brokers, whose queues are among `queues`, would miss the publishes on Warren. */
export function downstreamObstacles(
  { featureFlags }: Metadata,
  queues: readonly NamedQueue[],
  { isExcluded, consumers }: { isExcluded(queue: string): boolean; readonly consumers: readonly RabbitmqConsumer[] },
): readonly string[] {
  return queues.flatMap(({ vhost, name }) => {
    if (!isFederationQueue(name)) return []
    const subject = `queue "${name}" in vhost "${vhost}" belongs to a downstream broker's federation link`
    if (isExcluded(name)) {
      const isUsed = consumers.some((consumer) => consumer.vhost === vhost && consumer.queue === name)
      return isUsed ? `${subject}, which would miss messages if the queue were excluded: use --include` : []
    }
    if (migrationExchange(name) === undefined) return `${subject}, and its name is too long to be migrated`
    return hasCapability(featureFlags, 'migratesLinks') ? [] : `${subject}: ${NEEDS_FLAG}`
  })
}

function knownBrokers(place: Place, rabbitmq: RabbitmqApi, { goal, overview }: LinkSituation): KnownBrokers {
  const { metadata } = place.app
  const members = [...metadata.members()]
  const sides: Record<Side, Omit<KnownBroker, 'broker'>> = {
    here: {
      clusterName: metadata.clusterName,
      hosts: members.map(({ host }) => host),
      ports: members.map(({ amqpPort }) => amqpPort),
    },
    there: { clusterName: overview.clusterName, hosts: hostsOf(rabbitmq, overview), ports: overview.amqpPorts },
  }
  const { source, target } = linkBrokers(place, rabbitmq, goal)
  return { place, source: { ...sides[source.side], broker: source }, target: { ...sides[goal], broker: target } }
}

export function hostsOf({ address }: RabbitmqApi, { nodeHosts }: RabbitmqOverview): readonly string[] {
  return [address.host.replaceAll(/^\[|\]$/g, ''), ...nodeHosts]
}

function linksIn(definitions: JsonObject, isActive: (link: LinkName) => boolean): ReadonlyMap<string, DefinedLink> {
  const links = sectionOf(definitions, 'parameters')
    .filter(isLink)
    .map((parameter) => ({ ...nameOfLink(parameter), value: objectIn(parameter['value']) }))
  return new Map(links.filter(isActive).map((link) => [linkKey(link), link]))
}

/** The error completes a sentence that begins with the name of the link. */
async function planLink(
  brokers: KnownBrokers,
  { value, ...name }: DefinedLink,
  { saved, onTarget }: { readonly saved: MigratedLink | undefined; readonly onTarget: JsonObject | undefined },
  { goal, definitions }: LinkSituation,
): Promise<Result<MigratedLink, string>> {
  const from = brokers.source.broker.side
  const runsOn = (isLocal: boolean): MigratedLink['runsOn'] => (isLocal ? 'both' : from)
  // The operator may have edited the target's copy.
  if (saved !== undefined && isDeepStrictEqual(saved[from], value))
    return ok({ ...saved, [goal]: onTarget ?? saved[goal], runsOn: runsOn(saved.runsOn === 'both') })

  const moved = await moveAddresses(brokers, name, value)
  if (!moved.ok) return moved
  const { isLocal, value: rewritten } = moved.value
  const refusal =
    (name.component === SHOVEL ? shovelRefusal(value, { isLocal, from, definitions }) : undefined) ??
    (goal === 'here' ? refusalOfWarren(name, rewritten) : undefined)
  if (refusal !== undefined) return fail(refusal)
  const isReplaceable = [undefined, value, rewritten, saved?.[goal]].some((one) => isDeepStrictEqual(one, onTarget))
  if (!isReplaceable)
    return fail(`already exists on ${brokers.target.broker.title} with another definition: delete one of the two`)
  const values = goal === 'here' ? { here: rewritten, there: value } : { here: value, there: rewritten }
  return ok({ ...name, ...values, runsOn: runsOn(isLocal) })
}

/** The keys with addresses. The first is that of the end from which the link reads. */
function addressKeys({ component }: LinkName): readonly string[] {
  return component === SHOVEL ? ['src-uri', 'dest-uri'] : ['uri']
}

async function moveAddresses(
  brokers: KnownBrokers,
  link: LinkName,
  value: JsonObject,
): Promise<Result<{ readonly value: JsonObject; readonly isLocal: boolean }, string>> {
  // RabbitMQ lacks this key, and always uses a temporary queue.
  const { 'src-queue-temporary': _temporary, ...rewritten }: Record<string, Json> = value
  const areLocal: boolean[] = []
  for (const key of addressKeys(link)) {
    const given = value[key]
    const end = {
      addresses: addressesOf(given),
      vhost: link.component === SHOVEL ? '/' : link.vhost,
      isAmqp10: isAmqp10(value, key === 'src-uri' ? 'src' : 'dest'),
    }
    const moved = await moveEnd(brokers, end)
    if (!moved.ok) return moved
    const { addresses, isLocal } = moved.value
    if (isLocal && end.isAmqp10 && brokers.target.broker.side === 'there')
      return fail('uses AMQP 1.0 within Warren, for which RabbitMQ needs a host: delete it, and create it on RabbitMQ')
    rewritten[key] = Array.isArray(given) ? addresses : (addresses[0] ?? '')
    areLocal.push(isLocal)
  }
  return ok({ value: rewritten, isLocal: areLocal[0] === true })
}

/** Why a second copy of the shovel cannot continue the work of the first. */
function shovelRefusal(
  shovel: JsonObject,
  {
    isLocal,
    from,
    definitions,
  }: Pick<LinkSituation, 'definitions'> & { readonly isLocal: boolean; readonly from: Side },
): string | undefined {
  if ((shovel['src-delete-after'] ?? shovel['delete-after'] ?? 'never') !== 'never')
    return 'ends after a number of messages, which cannot be handed over: wait until it has ended, or delete it'
  if (readsStream(shovel, isLocal ? definitions[from] : {}))
    return 'reads a stream, and its position cannot be handed over: delete it, and create it again with an x-stream-offset after the migration'
  const isSubscription = shovel['src-exchange'] !== undefined || AMQP10_TOPIC.test(String(shovel['src-address']))
  // The backlog of Warren's shovel is a durable queue, whose length a handover can read.
  const hasBacklog = from === 'here' && shovel['src-exchange'] !== undefined && shovel['src-queue-temporary'] !== true
  if (isLocal || !isSubscription || hasBacklog) return undefined
  return 'reads an exchange of another broker through a temporary queue, whose messages would be lost: bind a durable queue to that exchange, and then change the shovel to src-queue'
}

function readsStream(shovel: JsonObject, definitions: JsonObject): boolean {
  const argument = (key: string, name: string): Json | undefined => {
    const table = shovel[key]
    return isJsonObject(table) ? table[name] : undefined
  }
  if (argument('src-consumer-args', 'x-stream-offset') !== undefined) return true
  if (argument('src-queue-args', 'x-queue-type') === 'stream') return true
  const address = parseBrokerAddress(addressesOf(shovel['src-uri'])[0] ?? '')
  const queue = shovel['src-queue'] ?? String(shovel['src-address']).replace(/^\/(?:amq\/queue|queues?)\//, '')
  return sectionOf(definitions, 'queues').some(
    (one) => address.ok && one['vhost'] === address.value.vhost && one['name'] === queue && typeOf(one) === 'stream',
  )
}

function refusalOfWarren({ component, vhost, name }: LinkName, value: JsonObject): string | undefined {
  const mayEnter = (): undefined => undefined
  const [fault] =
    component === SHOVEL ? shovelFaults(name, value, mayEnter) : upstreamFaults(name, value, mayEnter, vhost)
  // The text of a validation error may repeat an address with its password.
  return fault && `is not valid on Warren${fault.reason.includes('://') ? '' : `: ${fault.reason.trim()}`}`
}

async function brokerObstacles({ source, target }: KnownBrokers, links: readonly MigratedLink[]): Promise<string[]> {
  const obstacles: string[] = []
  // Each step waits until the links run on the target broker.
  for (const component of new Set(links.map((link) => link.component))) {
    const runs = await target.broker.runs(component)
    if (!runs.ok) obstacles.push(runs.error)
  }
  const hasUpstream = links.some(({ component, runsOn }) => component === UPSTREAM && runsOn === source.broker.side)
  if (hasUpstream && source.clusterName === target.clusterName)
    obstacles.push(
      `both brokers have the cluster name "${source.clusterName}", so their federation links would share a queue, which the handover deletes: run ctl set_cluster_name with another name`,
    )
  return obstacles
}

/** A static shovel is in a file, which a migration can neither read nor write. */
async function staticShovelObstacles(
  { source, target }: KnownBrokers,
  dynamic: readonly LinkName[],
): Promise<string[]> {
  const present = await staticShovels(target, [])
  return (await staticShovels(source, dynamic))
    .filter((name) => !present.includes(name))
    .map(
      (name) =>
        `static shovel "${name}" runs only on ${source.broker.title}: replace it with a dynamic shovel, or configure it on ${target.broker.title} too`,
    )
}

async function staticShovels({ broker }: KnownBroker, dynamic: readonly LinkName[]): Promise<readonly string[]> {
  const runs = await broker.runs(SHOVEL)
  if (runs.ok) return [...new Set(runs.value.filter(({ vhost }) => vhost === NO_VHOST).map(({ name }) => name))]
  // Without its management plugin, a shovel shows only as a connection within RabbitMQ.
  const connections = broker.side === 'there' ? await broker.connections() : undefined
  const internal = connections?.ok ? connections.value.filter(({ host }) => host === '') : []
  const names = new Set(internal.flatMap(({ name }) => /^Shovel (.*)$/s.exec(name)?.[1] ?? []))
  return [...names].filter((name) => !dynamic.some((link) => link.name === name))
}

function addressChanges(link: MigratedLink, { source, target }: KnownBrokers): readonly Difference[] {
  const changes = addressKeys(link).flatMap((key) => {
    const [before, after] = [source, target].map(({ broker }) => addressesOf(link[broker.side][key]))
    const shown = (addresses: readonly string[] = []): string => addresses.map(shownAddress).join(', ')
    if (isDeepStrictEqual(before, after)) return []
    return shown(before) === shown(after)
      ? `${key} gets other options`
      : `${key} ${shown(before)} becomes ${shown(after)}`
  })
  const { component: kind, vhost, name } = link
  return changes.length === 0 ? [] : [{ kind, vhost, name, isLeftOut: false, means: changes.join('; ') }]
}

/**
 * Whether the queue belongs to a link that runs on both brokers. Each copy of that link has its own, so migrating the
 * queue would duplicate its messages.
 */
export function isOwnLinkQueue(links: readonly MigratedLink[], clusterName: string, { name }: NamedQueue): boolean {
  return links.some((link) => {
    if (link.runsOn !== 'both') return false
    if (link.component === SHOVEL) return isBacklogName(name) && name.startsWith(`shovel.${link.name}.`)
    return isFederationQueue(name) && (name.endsWith(` -> ${clusterName}`) || name.includes(` -> ${clusterName}:`))
  })
}

/** Removes the links from a broker's definitions, with their own queues and the internal exchanges of federation. */
export function withoutLinks(document: JsonObject, links: readonly MigratedLink[], clusterName: string): JsonObject {
  return {
    ...withoutObjects(document, {
      queues: ({ vhost, name }) => isOwnLinkQueue(links, clusterName, { vhost: String(vhost), name: String(name) }),
      exchanges: (exchange) => argumentsOf(exchange)['x-internal-purpose'] === 'federation',
    }),
    parameters: sectionOf(document, 'parameters').filter((parameter) => !isLink(parameter)),
  }
}
