import { fail, ok, type Result } from '@warren/kernel'
import { hasCapability } from '@warren/model'
import {
  checkDefinitions,
  type ImportOptions,
  importDefinitions,
  type JsonObject,
  type Place,
  SECTIONS,
  sectionOf,
  unretireCommands,
} from '@warren/operations'
import { parseBrokerAddress, remoteAddressesOf } from '@warren/shovel'
import { carriedQueues, countConsumers } from './carrying/carried-queue.ts'
import { copyBindings, downstreamQueues } from './carrying/downstream-bindings.ts'
import { clearShovels, setShovels, tryLogin } from './carrying/migration-shovels.ts'
import { stateOfFile } from './definitions/definitions-file.ts'
import { federationKeysOf, newDefinitions, ownDefinitions } from './definitions/returned-definitions.ts'
import { linkBrokers, linkTitle } from './links/link-broker.ts'
import { startLinks } from './links/link-handover.ts'
import { hostsOf } from './links/link-plan.ts'
import {
  type MigrationPlan,
  type PlannedMigration,
  planDefinitions,
  planMigration,
  shownWarning,
} from './migration-plan.ts'
import { createUser, type Login, ownLogin, permissionsOf, removeUser, withLogin } from './rabbitmq/own-user.ts'
import { RabbitmqApi, type RabbitmqOverview } from './rabbitmq/rabbitmq-api.ts'
import {
  fallbackQueues,
  isFallback,
  keyOf,
  migrationDefinitions,
  migrationPolicies,
  type NamedQueue,
} from './state/migration-exchanges.ts'
import {
  type Direction,
  directionOf,
  type MigrationRecord,
  migrationOf,
  NO_MIGRATION,
  NO_QUORUM,
  otherSide,
  type Side,
  STEP_TO,
  storeMigration,
} from './state/migration-record.ts'
import { amqpAddressProblem, exclusionBy, type MigrationRequest, queueRules } from './state/migration-request.ts'
import { copiedStreams, planStreams } from './streams/migrated-streams.ts'

/** `queues`: the number of queues whose messages are moved from now on; 0 when the plan has obstacles. */
type StartedMigration = Direction & { readonly plan: MigrationPlan; readonly queues: number }

type Rehearsal = {
  readonly plan: MigrationPlan
  /** The number of queues that were declared; null when the plan has obstacles. */
  readonly rehearsed: number | null
  /** The links that were not created, because they connect to other brokers. */
  readonly skipped_links: readonly string[]
}

interface Prepared extends PlannedMigration {
  readonly rabbitmq: RabbitmqApi
  /** It has the credentials of the request, until `start` has created the migration's own user. */
  readonly record: MigrationRecord
  readonly known: MigrationRecord | undefined
  readonly wantsOwnUser: boolean
}

/** Changes nothing, except for a short-lived shovel that tests the AMQP login. */
export async function prepareMigration(place: Place, request: MigrationRequest): Promise<Result<Prepared, string>> {
  const { metadata } = place.app
  const known = migrationOf(metadata)
  const api = request.api ?? known?.api
  if (api === undefined) return fail(`${NO_MIGRATION}: give RabbitMQ's address as http://USER:PASSWORD@HOST:15672`)
  const found = RabbitmqApi.at(api)
  if (!found.ok) return found
  const rabbitmq = found.value
  const rules = queueRules(known, request)
  if (!rules.ok) return rules
  // The stored password goes only to addresses that have had it before.
  const isNew = (one: string): boolean => !request.amqp.includes(one) && known?.amqp.includes(one) !== true
  if (request.api === undefined && amqpAddresses(rabbitmq.address, request.amqp, undefined).some(isNew))
    return fail(
      "a new AMQP address needs credentials: use amqp://USER:PASSWORD@HOST:PORT, or give RabbitMQ's address again",
    )
  const { goal } = request
  const restartsTtl = request.restartsTtl ?? (known?.goal === goal && known.restartsTtl === true)
  const planned = await planMigration(place, rabbitmq, { ...request, restartsTtl }, exclusionBy(rules.value))
  if (!planned.ok) return planned
  const { plan, overview, loginQueue, ofGivenUser, streams, amqp10, links } = planned.value
  const wantsOwnUser =
    known === undefined
      ? hasCapability(metadata.featureFlags, 'migratesLinks') && !request.amqp.some(hasLogin)
      : known.hasOwnUser === true
  const isSameApi = known?.api === (wantsOwnUser ? withLogin(api, ownLogin(known)) : api)
  const isAsBefore = request.amqp.length === 0 && known !== undefined && isSameApi
  const amqp = isAsBefore ? known.amqp : amqpAddresses(rabbitmq.address, request.amqp, overview.amqpPort)
  const obstacles = [...plan.obstacles, ...(wantsOwnUser ? [] : ofGivenUser.obstacles)]
  if (amqp.length === 0) obstacles.push('RabbitMQ has no plain AMQP listener: use --amqp amqps://HOST:5671')
  else if (obstacles.length === 0) {
    const problem =
      amqpAddressProblem(amqp) ??
      (await loginProblem(place, amqp, (user) => loginQueue(wantsOwnUser ? user : undefined)))
    // The trial can run on any node.
    const advice = problem?.includes('cannot be read') ? 'every node needs that file' : '--amqp sets another address'
    if (problem !== undefined) obstacles.push(`AMQP: ${problem} (${advice})`)
  }
  const drained =
    known?.goal === goal
      ? ok(known.drainedDownstream ?? [])
      : await linksOnTarget(place, rabbitmq, plan.downstream_links, goal)
  if (!drained.ok) return drained
  const record = {
    api,
    amqp,
    goal,
    sinceMs: known?.sinceMs ?? Date.now(),
    rules: rules.value,
    restartsTtl,
    ...(streams.length > 0 && { streams, streamPorts: overview.streamPorts }),
    ...(amqp10 && { amqp10 }),
    ...(links.length > 0 && { links }),
    ...(known?.goal === goal && known.holdsDownstream === true && { holdsDownstream: true }),
    ...(drained.value.length > 0 && { drainedDownstream: drained.value }),
  }
  const ofStreams = await planStreams(place, record, rabbitmq)
  const warnings = [...(wantsOwnUser ? [] : ofGivenUser.warnings), ...ofStreams.warnings].map(shownWarning)
  return ok({
    ...planned.value,
    plan: { ...plan, obstacles: [...obstacles, ...ofStreams.obstacles], warnings: [...plan.warnings, ...warnings] },
    rabbitmq,
    record,
    known,
    wantsOwnUser,
  })
}

/** The downstream links that need not move, as after a `back` that comes before their handover. */
async function linksOnTarget(
  place: Place,
  rabbitmq: RabbitmqApi,
  queues: readonly NamedQueue[],
  goal: Side,
): Promise<Result<readonly string[], string>> {
  if (queues.length === 0) return ok([])
  const counted = await countConsumers(place, rabbitmq)
  if (!counted.ok) return counted
  return ok(
    queues.flatMap(({ vhost, name }) => {
      const consumers = counted.value(vhost, name)
      return consumers[goal] > 0 && consumers[otherSide(goal)] === 0 ? keyOf(vhost, name) : []
    }),
  )
}

/** Whether an AMQP address has credentials, or logs in with a client certificate. */
function hasLogin(address: string): boolean {
  return /@|=external/i.test(address)
}

async function loginProblem(
  place: Place,
  amqp: readonly string[],
  queueOf: PlannedMigration['loginQueue'],
): Promise<string | undefined> {
  const address = parseBrokerAddress(amqp[0] ?? '')
  const queue = queueOf(address.ok ? address.value.user : undefined)
  return queue && tryLogin(place, amqp, queue)
}

/**
 * Imports the definitions as `start` does, and only reads from RabbitMQ. A link is created only if both its ends are
 * this cluster, so that it takes nothing from another broker and sends nothing to one.
 */
export async function rehearseMigration(place: Place, request: MigrationRequest): Promise<Result<Rehearsal, string>> {
  if (migrationOf(place.app.metadata) !== undefined)
    return fail('a migration is in progress: rehearse on another cluster')
  const prepared = await prepareMigration(place, request)
  if (!prepared.ok) return prepared
  const { plan, document, links, rabbitmq } = prepared.value
  if (plan.obstacles.length > 0) return ok({ plan, rehearsed: null, skipped_links: [] })
  const imported = await define(place, document, {
    refusalOf: request.refusalOf,
    refusalOfResult: request.refusalOfResult,
  })
  if (!imported.ok) return imported
  const remote = links.filter(({ component, here }) => remoteAddressesOf(component, here).length > 0)
  const local = links.filter((link) => !remote.includes(link))
  const started = await startLinks(place, linkBrokers(place, rabbitmq, 'here').target, local)
  if (!started.ok) return started
  return ok({ plan, rehearsed: sectionOf(document, 'queues').length, skipped_links: remote.map(linkTitle) })
}

/** `start` and `back`. Changes nothing when the plan has obstacles. */
export async function startMigration(
  place: Place,
  request: MigrationRequest,
): Promise<Result<StartedMigration, string>> {
  const { goal, refusalOf, refusalOfResult } = request
  const prepared = await prepareMigration(place, request)
  if (!prepared.ok) return prepared
  const { document, known } = prepared.value
  const refused = (plan: MigrationPlan) => ok({ plan, ...directionOf(goal), queues: 0 })
  if (prepared.value.plan.obstacles.length > 0) return refused(prepared.value.plan)
  const { app } = place
  // A repeated step adds new definitions only, so that it does not undo changes made on Warren since.
  const isFirst = known === undefined && goal === 'here'
  const definitions = isFirst ? document : newDefinitions(document, ownDefinitions(app.metadata))
  const invalid = await checkDefinitions(place, [{ document: definitions }], {
    isCopy: true,
    refusalOf,
    refusalOfResult,
  })
  if (invalid !== undefined) return fail(`${invalid.text}; nothing was changed`)

  const chosen = await withOwnUser(prepared.value, request)
  if (!chosen.ok) return chosen
  const { plan, record, returned, rabbitmq, carried, vhosts, overview, login } = chosen.value
  if (plan.obstacles.length > 0) return refused(plan)
  const policies = migrationPolicies(
    federatedVhosts(document, ownDefinitions(app.metadata)).filter((one) => vhosts.includes(one)),
  )
  const ways = { ...migrationDefinitions(carried), policies }
  // RabbitMQ comes first: if it refuses a definition, Warren is unchanged and messages keep their direction.
  const parts = [returned, ways, login === undefined ? {} : permissionsOf(login, vhosts)]
  const sections = SECTIONS.map((section) => [section, parts.flatMap((part) => sectionOf(part, section))])
  // RabbitMQ may import exchanges before policies.
  const first =
    policies.length === 0 ? ok(undefined) : await rabbitmq.define({ vhosts: sectionOf(returned, 'vhosts'), policies })
  const there = first.ok ? await rabbitmq.define(Object.fromEntries(sections)) : first
  if (!there.ok) {
    if (known === undefined && login !== undefined) await removeUser(rabbitmq, login.user)
    return fail(`${there.error}\nWarren was not changed; RabbitMQ may have created some definitions`)
  }
  // Once the record is stored, the migration can be resumed or finished whatever fails below.
  if (!(await storeMigration(app, record)).ok) return fail(`${NO_QUORUM}; run the command again`)
  for (const command of unretireCommands(amqpEndpoints(record, rabbitmq, overview))) await app.propose(command)
  const imported = await define(place, definitions, { refusalOf })
  if (!imported.ok) return imported
  const here = await define(place, ways)
  if (!here.ok) return here
  const isExcluded = exclusionBy(record.rules)
  if (!(await clearShovels(app, (queue) => !isFallback(queue) && isExcluded(queue))))
    return fail(`${NO_QUORUM}; run the command again`)
  const set = await setShovels(place, { record, rabbitmq }, [...carried, ...fallbackQueues(carried)])
  if (!set.ok) return set
  const served = await serveLinks(place, rabbitmq, record)
  if (!served.ok) return fail(`${served.error}\nMove no publisher yet: fix that, and run ${STEP_TO[goal]} again`)
  return ok({ plan, ...directionOf(goal), queues: queueCount(place, record) })
}

function federatedVhosts(...documents: readonly JsonObject[]): readonly string[] {
  const policies = documents.flatMap((document) => sectionOf(document, 'policies'))
  return [...new Set(policies.filter((one) => federationKeysOf(one) !== 'none').map(({ vhost }) => String(vhost)))]
}

/** Switches to the migration's own user. If RabbitMQ does not accept one, the given user needs the permissions. */
async function withOwnUser(
  prepared: Prepared,
  request: MigrationRequest,
): Promise<Result<Prepared & { readonly login?: Login }, string>> {
  const { plan, record, known, rabbitmq, ofGivenUser, wantsOwnUser } = prepared
  if (!wantsOwnUser) return ok(prepared)
  const login = ownLogin(known)
  const own = await createUser(rabbitmq, record.api, login)
  if (own.ok) {
    const keepsLogin = (address: string): boolean =>
      known?.amqp.includes(address) === true || request.amqp.includes(address)
    const amqp = record.amqp.map((address) => (keepsLogin(address) ? address : withLogin(address, login)))
    const api = withLogin(record.api, login)
    return ok({ ...prepared, login, rabbitmq: own.value, record: { ...record, api, amqp, hasOwnUser: true } })
  }
  if (known !== undefined) return own
  const means = `is used for the migration, which cannot log in with a user of its own (${own.error}). The cluster stores its password until finish.`
  const warnings = [{ kind: 'user', vhost: '', name: rabbitmq.address.user, means }, ...ofGivenUser.warnings]
  return ok({
    ...prepared,
    plan: { ...plan, obstacles: ofGivenUser.obstacles, warnings: [...plan.warnings, ...warnings.map(shownWarning)] },
  })
}

/** Resolves when the links that read from the brokers get the publishes of both (RELINK-1, RELINK-4). */
async function serveLinks(place: Place, rabbitmq: RabbitmqApi, record: MigrationRecord): Promise<Result<void, string>> {
  const copied = await copyBindings(place, rabbitmq, downstreamQueues(place.app.metadata))
  if (!copied.ok) return copied
  const links = record.links?.filter(({ runsOn }) => runsOn === 'both') ?? []
  return startLinks(place, linkBrokers(place, rabbitmq, record.goal).target, links)
}

export function queueCount({ app }: Place, record: MigrationRecord): number {
  return carriedQueues(app.metadata).filter(({ name }) => !isFallback(name)).length + copiedStreams(record).length
}

/** The hosts and ports by which links may know RabbitMQ. A node named after localhost says nothing about its machine. */
export function amqpEndpoints(
  { amqp }: MigrationRecord,
  rabbitmq: RabbitmqApi,
  overview: RabbitmqOverview | undefined,
) {
  const used = amqp.flatMap((text) => {
    const address = parseBrokerAddress(text)
    return address.ok && address.value.host !== undefined ? { host: address.value.host, port: address.value.port } : []
  })
  const hosts = overview === undefined ? [] : hostsOf(rabbitmq, overview).filter((host) => host !== 'localhost')
  return [...used, ...hosts.flatMap((host) => overview?.amqpPorts.map((port) => ({ host, port })) ?? [])]
}

/**
 * Imports an exported file, without messages. `defined` is the number of its queues, or null when nothing was imported.
 * `vhost` applies to a file that names none.
 */
export async function takeDefinitions(
  place: Place,
  file: JsonObject,
  {
    vhost,
    isDryRun,
    ...refusals
  }: { readonly vhost: string; readonly isDryRun: boolean } & Pick<ImportOptions, 'refusalOf' | 'refusalOfResult'>,
): Promise<Result<{ readonly plan: MigrationPlan; readonly defined: number | null }, string>> {
  const state = stateOfFile(file, vhost)
  if (state === undefined) return fail('the file has no definitions')
  const { plan, document } = await planDefinitions(place, state)
  if (isDryRun || plan.obstacles.length > 0) return ok({ plan, defined: null })
  const imported = await define(place, document, { isCopy: false, ...refusals })
  return imported.ok ? ok({ plan, defined: sectionOf(document, 'queues').length }) : imported
}

/** Queues of a running RabbitMQ keep their types. Those of a file get the default type, as in any other import. */
async function define(
  place: Place,
  document: JsonObject,
  options: ImportOptions = {},
): Promise<Result<unknown, string>> {
  const imported = await importDefinitions(place, document, { isCopy: true, ...options })
  return imported.ok ? imported : fail(`${imported.error.text}; fix that and run the command again`)
}

/** An address without credentials gets those of the HTTP API. */
function amqpAddresses(
  address: RabbitmqApi['address'],
  given: readonly string[],
  port: number | undefined,
): readonly string[] {
  if (given.length === 0) return port === undefined ? [] : [withLogin(`amqp://${address.host}:${port}`, address)]
  return given.map((one) => (one.includes('@') ? one : withLogin(one, address)))
}
