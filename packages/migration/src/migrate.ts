/** The steps of a migration that change something: start, back and finish. Each can be repeated. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type ExchangeName, fail, ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import {
  checkDefinitions,
  type ImportOptions,
  importDefinitions,
  type JsonObject,
  type Place,
  SECTIONS,
  sectionOf,
} from '@warren/operations'
import { carriedQueues } from './carrying/carried-queue.ts'
import { clearShovels, setShovels, tryLogin } from './carrying/migration-shovels.ts'
import { clearLosses } from './carrying/missing-messages.ts'
import { stateOfFile } from './definitions/definitions-file.ts'
import { newDefinitions, ownDefinitions } from './definitions/returned-definitions.ts'
import {
  type MigrationPlan,
  type PlannedMigration,
  planDefinitions,
  planMigration,
  shownWarning,
} from './migration-plan.ts'
import { migrationStatus } from './migration-status.ts'
import type { ApiAddress } from './rabbitmq/api-address.ts'
import { RabbitmqApi } from './rabbitmq/rabbitmq-api.ts'
import {
  isMigrationObject,
  keyOf,
  migrationDefinitions,
  type NamedQueue,
  UNROUTED,
} from './state/migration-exchanges.ts'
import {
  type Direction,
  directionOf,
  type MigrationRecord,
  migrationOf,
  NO_MIGRATION,
  NO_QUORUM,
  storeMigration,
} from './state/migration-record.ts'
import { amqpAddressProblem, exclusionBy, type MigrationRequest, queueRules } from './state/migration-request.ts'
import { copiedStreams, streamWarnings } from './streams/migrated-streams.ts'
import { verifyMigration } from './verify-migration.ts'

/** `queues`: the number of queues whose messages are moved from now on; 0 when the plan has obstacles. */
type StartedMigration = Direction & { readonly plan: MigrationPlan; readonly queues: number }

type FinishedMigration = Direction & {
  readonly queues: number
  /** The number of messages moved, if all are known to have arrived; otherwise null. */
  readonly moved: number | null
  /** The former name of `moved`. */
  readonly carried: number | null
  readonly warnings: readonly string[]
}

interface Prepared extends PlannedMigration {
  readonly rabbitmq: RabbitmqApi
  readonly record: MigrationRecord
  readonly isKnown: boolean
}

interface FinishOptions {
  /** Skips every check. */
  readonly isForced: boolean
  /** Accepts that the delayed messages on RabbitMQ's other nodes cannot be counted. All other checks still apply. */
  readonly ignoresUncountedDelayed: boolean
}

/** RabbitMQ updates its statistics every five seconds. */
const STATISTICS_MS = 6_000
const FORCE_HINT = '--force finishes the migration anyway and leaves the remaining messages where they are'
const UNCOUNTED_HINT = 'if messages_delayed is 0 on every node, --ignore-uncounted-delayed skips only this check'

/** Changes nothing, except for a short-lived shovel that tests the AMQP login. */
export async function prepareMigration(place: Place, request: MigrationRequest): Promise<Result<Prepared, string>> {
  const known = migrationOf(place.app.metadata)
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
  const { plan, overview, known: first } = planned.value
  const isAsBefore = request.amqp.length === 0 && known?.api === api
  const amqp = isAsBefore ? known.amqp : amqpAddresses(rabbitmq.address, request.amqp, overview.amqpPort)
  const obstacles = [...plan.obstacles]
  if (amqp.length === 0) obstacles.push('RabbitMQ has no plain AMQP listener: use --amqp amqps://HOST:5671')
  else if (obstacles.length === 0) {
    const problem = amqpAddressProblem(amqp) ?? (first && (await tryLogin(place, amqp, first)))
    // The trial can run on any node.
    const advice = problem?.includes('cannot be read') ? 'every node needs that file' : '--amqp sets another address'
    if (problem !== undefined) obstacles.push(`AMQP: ${problem} (${advice})`)
  }
  const { streams, amqp10 } = planned.value
  const copying = streams.length === 0 ? {} : { streams, streamPorts: overview.streamPorts }
  const record = {
    api,
    amqp,
    goal,
    sinceMs: known?.sinceMs ?? Date.now(),
    rules: rules.value,
    restartsTtl,
    ...copying,
    ...(amqp10 && { amqp10 }),
  }
  const warnings = [...plan.warnings, ...(await streamWarnings(record, rabbitmq)).map(shownWarning)]
  return ok({
    ...planned.value,
    plan: { ...plan, obstacles, warnings },
    rabbitmq,
    record,
    isKnown: known !== undefined,
  })
}

/** `start` and `back`. Changes nothing when the plan has obstacles. */
export async function startMigration(
  place: Place,
  request: MigrationRequest,
): Promise<Result<StartedMigration, string>> {
  const { goal } = request
  const prepared = await prepareMigration(place, request)
  if (!prepared.ok) return prepared
  const { plan, document, returned, record, rabbitmq, carried, isKnown } = prepared.value
  if (plan.obstacles.length > 0) return ok({ plan, ...directionOf(goal), queues: 0 })
  const { app } = place
  // A repeated step adds new definitions only, so that it does not undo changes made on Warren since.
  const isFirst = !isKnown && goal === 'here'
  const definitions = isFirst ? document : newDefinitions(document, ownDefinitions(app.metadata))
  const { refusalOf, refusalOfResult } = request
  const invalid = await checkDefinitions(place, [{ document: definitions }], {
    isCopy: true,
    refusalOf,
    refusalOfResult,
  })
  if (invalid !== undefined) return fail(`${invalid.text}; nothing was changed`)
  const ways = migrationDefinitions(carried)
  // RabbitMQ comes first: if it refuses a definition, Warren is unchanged and messages keep their direction.
  const sections = SECTIONS.map((section) => [section, [...sectionOf(returned, section), ...sectionOf(ways, section)]])
  const there = await rabbitmq.define(Object.fromEntries(sections))
  if (!there.ok) return fail(`${there.error}\nWarren was not changed; RabbitMQ may have created some definitions`)
  // Once the record is stored, the migration can be resumed or finished whatever fails below.
  if (!(await storeMigration(app, record)).ok) return fail(`${NO_QUORUM}; run the command again`)
  const imported = await define(place, definitions, { refusalOf })
  if (!imported.ok) return imported
  const here = await define(place, ways)
  if (!here.ok) return here
  if (!(await clearShovels(app, exclusionBy(record.rules)))) return fail(`${NO_QUORUM}; run the command again`)
  const set = await setShovels(place, { record, rabbitmq }, carried)
  if (!set.ok) return set
  return ok({ plan, ...directionOf(goal), queues: carriedQueues(app.metadata).length + copiedStreams(record).length })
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

/** Fails while the source broker has messages or clients, unless `isForced`. */
export async function finishMigration(
  place: Place,
  { isForced, ignoresUncountedDelayed }: FinishOptions,
): Promise<Result<FinishedMigration, string>> {
  const { app } = place
  const record = migrationOf(app.metadata)
  if (record === undefined) return fail(NO_MIGRATION)
  // RabbitMQ's counts are several seconds old, so it must be empty at two checks.
  for (const pauseMs of isForced ? [] : [0, STATISTICS_MS]) {
    await sleep(pauseMs)
    const status = await migrationStatus(place)
    if (!status.ok) return fail(`${status.error}\n${FORCE_HINT}`)
    if (status.value.left.length > 0) return fail(`${status.value.left.join('\n')}\n${FORCE_HINT}`)
  }
  const proof = isForced ? undefined : await verifyMigration(place)
  if (proof?.ok === false) return fail(`${proof.error}\n${FORCE_HINT}`)
  // Verifying can take 30 seconds, in which messages or clients may have reached the source broker.
  const { missing = [], left = [], unknown = [], uncounted_delayed: uncounted = [] } = proof?.value ?? {}
  if (missing.length + left.length > 0) return fail([...missing, ...left, FORCE_HINT].join('\n'))
  // Once the shovels are gone, a delayed message that becomes due stays on RabbitMQ.
  if (uncounted.length > 0 && !ignoresUncountedDelayed)
    return fail([...uncounted.map((text) => `could not verify ${text}`), UNCOUNTED_HINT, FORCE_HINT].join('\n'))
  const queues = carriedQueues(app.metadata).length + copiedStreams(record).length
  const warnings = await cleanUp(place, record)
  if (!warnings.ok) return warnings
  if (!(await storeMigration(app, undefined)).ok) return fail(`${NO_QUORUM}; run finish again`)
  await clearLosses(app)
  const unverified = unknown.map((text) => `could not verify ${text}`)
  return ok({
    ...directionOf(record.goal),
    queues,
    moved: carriedIn(proof),
    carried: carriedIn(proof),
    warnings: [...unverified, ...warnings.value],
  })
}

function carriedIn(proof: Awaited<ReturnType<typeof verifyMigration>> | undefined): number | null {
  if (proof?.ok !== true || proof.value.missing.length > 0) return null
  // Uncounted delayed messages were never moved, so they do not affect the count of moved messages.
  if (proof.value.unknown.length > proof.value.uncounted_delayed.length) return null
  return proof.value.totals.moved_to_warren + proof.value.totals.moved_to_rabbitmq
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
  { host, user, password }: ApiAddress,
  given: readonly string[],
  port: number | undefined,
): readonly string[] {
  const credentials = `${encodeURIComponent(user)}:${encodeURIComponent(password)}@`
  if (given.length === 0) return port === undefined ? [] : [`amqp://${credentials}${host}:${port}`]
  return given.map((one) => (one.includes('@') ? one : one.replace(/^(amqps?:\/\/)/, `$1${credentials}`)))
}

const AT_ONCE = 16
const ROUNDS_MAX = 3
/**
 * The deletion order. The queue must outlive the exchanges whose unroutable messages it saves, and a RabbitMQ 3.10
 * queue can crash if it is deleted at the same time as an exchange that it is bound to.
 */
const KINDS = ['exchanges', 'queues'] as const

type MigrationObject = NamedQueue & { readonly kind: (typeof KINDS)[number] }

/** Removes what the migration created on both brokers. Resolves to a warning for each harmless leftover. */
async function cleanUp(place: Place, record: MigrationRecord): Promise<Result<readonly string[], string>> {
  if (!(await clearShovels(place.app))) return fail(`${NO_QUORUM}; run finish again`)
  return ok([...(await cleanUpWarren(place)), ...(await cleanUpRabbitmq(record))])
}

async function cleanUpWarren({ app }: Place): Promise<readonly string[]> {
  const failures: string[] = []
  for (const { vhost, name } of sectionOf(ownDefinitions(app.metadata), 'exchanges').filter(isMigrationObject)) {
    // The names come from the metadata.
    const place = { vhost: String(vhost) as VhostName, name: String(name) as ExchangeName }
    const outcome = await app.propose({ kind: 'deleteExchange', ...place, ifUnused: false })
    if (!outcome.ok) failures.push(`exchange "${place.name}" was not deleted from Warren: ${outcome.error.kind}`)
  }
  for (const { name: vhost } of app.metadata.vhosts()) {
    const queue = app.metadata.queue(vhost, UNROUTED as QueueName)
    const deleted = queue && (await app.deleteQueue(queue, { ifUnused: false, ifEmpty: true }))
    if (deleted?.ok === false)
      failures.push(`queue "${UNROUTED}" in vhost "${vhost}" was not deleted from Warren: it may hold messages`)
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
    const left = KINDS.flatMap((kind) =>
      sectionOf(definitions.value, kind)
        .filter(isMigrationObject)
        .map(({ vhost, name }) => ({ kind, vhost: String(vhost), name: String(name) })),
    )
    if (left.length === 0 || round === ROUNDS_MAX)
      return left.map(({ kind, vhost, name }) => {
        const reason = refusals.get(keyOf(kind, vhost, name)) ?? 'RabbitMQ reported it as deleted, but still lists it'
        return `${kind.slice(0, -1)} "${name}" in vhost "${vhost}" remains on RabbitMQ: ${reason}`
      })
    for (const kind of KINDS) {
      const ofKind = left.filter((one) => one.kind === kind)
      for (let at = 0; at < ofKind.length; at += AT_ONCE) await Promise.all(ofKind.slice(at, at + AT_ONCE).map(remove))
    }
  }
}
