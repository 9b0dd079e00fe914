/** The steps of a migration that change something: start, back and finish. Each can be repeated. */
import { setTimeout as sleep } from 'node:timers/promises'
import { fail, ok, type Result } from '@warren/kernel'
import type { Place } from '@warren/operations'
import {
  checkDefinitions,
  type ImportOptions,
  importDefinitions,
  type JsonObject,
  SECTIONS,
  sectionOf,
} from '@warren/operations'
import { carriedQueues } from './carrying/carried-queue.ts'
import { cleanUp } from './carrying/clean-up.ts'
import { tryLogin } from './carrying/login-trial.ts'
import { clearShovels, setShovels } from './carrying/migration-shovels.ts'
import { stateOfFile } from './definitions/definitions-file.ts'
import { newDefinitions, ownDefinitions } from './definitions/new-definitions.ts'
import { type MigrationPlan, type PlannedMigration, planDefinitions, planMigration } from './migration-plan.ts'
import { migrationStatus } from './migration-status.ts'
import type { ApiAddress } from './rabbitmq/api-address.ts'
import { RabbitmqApi } from './rabbitmq/rabbitmq-api.ts'
import { migrationDefinitions } from './state/migration-exchanges.ts'
import {
  type MigrationRecord,
  migrationOf,
  NO_MIGRATION,
  NO_QUORUM,
  type Side,
  storeMigration,
} from './state/migration-record.ts'
import { amqpAddressProblem, exclusionBy, type MigrationRequest, queueRules } from './state/migration-request.ts'
import { DELAYED_MESSAGES, verifyMigration } from './verify-migration.ts'

/** `queues`: the number of queues whose messages are moved from now on; 0 when the plan has obstacles. */
type StartedMigration = { readonly plan: MigrationPlan; readonly goal: Side; readonly queues: number }

type FinishedMigration = {
  readonly goal: Side
  readonly queues: number
  /** The number of messages moved, if all are known to have arrived; otherwise null. */
  readonly carried: number | null
  readonly warnings: readonly string[]
}

interface Prepared extends PlannedMigration {
  readonly rabbitmq: RabbitmqApi
  readonly record: MigrationRecord
  readonly isKnown: boolean
}

/** RabbitMQ updates its statistics every five seconds. */
const STATISTICS_MS = 6_000
const FORCE_HINT = '--force finishes the migration anyway and leaves the remaining messages where they are'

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
    if (problem !== undefined) obstacles.push(`AMQP: ${problem} (--amqp sets another address)`)
  }
  const record = { api, amqp, goal, sinceMs: known?.sinceMs ?? Date.now(), rules: rules.value, restartsTtl }
  return ok({ ...planned.value, plan: { ...plan, obstacles }, rabbitmq, record, isKnown: known !== undefined })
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
  if (plan.obstacles.length > 0) return ok({ plan, goal, queues: 0 })
  const { app } = place
  // A repeated step adds new definitions only, so that it does not undo changes made on Warren since.
  const isFirst = !isKnown && goal === 'here'
  const definitions = isFirst ? document : newDefinitions(document, ownDefinitions(app.metadata))
  const invalid = await checkDefinitions(place, definitions, { isCopy: true, refusalOf: request.refusalOf })
  if (invalid !== undefined) return fail(`${invalid.text}; nothing was changed`)
  const ways = migrationDefinitions(carried)
  // RabbitMQ comes first: if it refuses a definition, Warren is unchanged and messages keep their direction.
  const sections = SECTIONS.map((section) => [section, [...sectionOf(returned, section), ...sectionOf(ways, section)]])
  const there = await rabbitmq.define(Object.fromEntries(sections))
  if (!there.ok) return fail(`${there.error}\nWarren was not changed; RabbitMQ may have created some definitions`)
  // Once the record is stored, the migration can be resumed or finished whatever fails below.
  if (!(await storeMigration(app, record)).ok) return fail(`${NO_QUORUM}; run the command again`)
  const imported = await define(place, definitions, { refusalOf: request.refusalOf })
  if (!imported.ok) return imported
  const here = await define(place, ways)
  if (!here.ok) return here
  if (!(await clearShovels(app, exclusionBy(record.rules)))) return fail(`${NO_QUORUM}; run the command again`)
  const set = await setShovels(place, { record, rabbitmq }, carried)
  if (!set.ok) return set
  return ok({ plan, goal, queues: carriedQueues(app.metadata).length })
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
    refusalOf,
  }: { readonly vhost: string; readonly isDryRun: boolean } & Pick<ImportOptions, 'refusalOf'>,
): Promise<Result<{ readonly plan: MigrationPlan; readonly defined: number | null }, string>> {
  const state = stateOfFile(file, vhost)
  if (state === undefined) return fail('the file has no definitions')
  const { plan, document } = await planDefinitions(place, state)
  if (isDryRun || plan.obstacles.length > 0) return ok({ plan, defined: null })
  const imported = await define(place, document, { isCopy: false, refusalOf })
  return imported.ok ? ok({ plan, defined: sectionOf(document, 'queues').length }) : imported
}

/** Fails while the source broker has messages or clients, unless `isForced`. */
export async function finishMigration(place: Place, isForced: boolean): Promise<Result<FinishedMigration, string>> {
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
  const { missing = [], left = [], unknown = [] } = proof?.value ?? {}
  if (missing.length + left.length > 0) return fail([...missing, ...left, FORCE_HINT].join('\n'))
  // Once the shovels are gone, a delayed message that becomes due stays on RabbitMQ.
  const uncounted = unknown.filter((text) => text.startsWith(DELAYED_MESSAGES))
  if (uncounted.length > 0) return fail([...uncounted.map((text) => `could not verify ${text}`), FORCE_HINT].join('\n'))
  const queues = carriedQueues(app.metadata).length
  const warnings = await cleanUp(place, record)
  if (!warnings.ok) return warnings
  if (!(await storeMigration(app, undefined)).ok) return fail(`${NO_QUORUM}; run finish again`)
  const unverified = unknown.map((text) => `could not verify ${text}`)
  return ok({ goal: record.goal, queues, carried: carriedIn(proof), warnings: [...unverified, ...warnings.value] })
}

function carriedIn(proof: Awaited<ReturnType<typeof verifyMigration>> | undefined): number | null {
  if (proof?.ok !== true || proof.value.missing.length + proof.value.unknown.length > 0) return null
  return proof.value.totals.carried_here + proof.value.totals.carried_there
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
