/** The steps of a migration: begins it or turns it back, and ends it. Each may be asked for again. */

import { fail, ok, type Result } from '@warren/kernel'
import { domainErrorText } from '@warren/model'
import { type JsonObject, sectionOf } from '../definitions/definition-document.ts'
import { importDefinitions } from '../definitions/import-definitions.ts'
import type { Place } from '../peers/gather.ts'
import { carriedQueues } from './carrying/carried-queue.ts'
import { clearWays } from './carrying/clear-ways.ts'
import { tryLogin } from './carrying/login-trial.ts'
import { setShovels } from './carrying/migration-shovels.ts'
import { wayDefinitions } from './carrying/way-exchanges.ts'
import { stateOfFile } from './definitions/definitions-file.ts'
import { giveBack } from './definitions/give-back.ts'
import { newDefinitions, ownDefinitions } from './definitions/new-definitions.ts'
import { type MigrationPlan, type PlannedMigration, planDefinitions, planMigration } from './migration-plan.ts'
import { type MigrationRecord, migrationOf, type Side, storeMigration } from './migration-record.ts'
import { migrationStatus } from './migration-status.ts'
import type { ApiAddress } from './rabbitmq/api-address.ts'
import { OldBroker } from './rabbitmq/old-broker.ts'
import { verifyMigration } from './verifying/verify-migration.ts'

export interface MigrationAddresses {
  /** Of the HTTP API; undefined: that of the migration that is under way. */
  readonly api: string | undefined
  /** Of AMQP, where the API does not tell it rightly. */
  readonly amqp: readonly string[]
}

/** `queues`: those whose messages are carried from now on; 0 when the plan has obstacles. */
export type StartedMigration = { readonly plan: MigrationPlan; readonly goal: Side; readonly queues: number }

export type FinishedMigration = {
  readonly goal: Side
  readonly queues: number
  /** Messages, all of which have come; null where that is not known. */
  readonly carried: number | null
  readonly warnings: readonly string[]
}

interface Prepared extends PlannedMigration {
  readonly old: OldBroker
  readonly record: MigrationRecord
  readonly isKnown: boolean
}

/** Statistics of RabbitMQ are this old at most. */
const STATISTICS_MS = 6_000
const NO_CHANGES = 'the cluster takes no changes now'

/** Changes nothing, but for a shovel that tries the login and is gone at once. */
export async function prepareMigration(
  place: Place,
  addresses: MigrationAddresses,
  goal: Side = 'here',
): Promise<Result<Prepared, string>> {
  const known = migrationOf(place.app.metadata)
  const api = addresses.api ?? known?.api
  if (api === undefined) return fail('no migration is under way: name the RabbitMQ as http://USER:PASSWORD@HOST:15672')
  const found = OldBroker.at(api)
  if (!found.ok) return found
  const old = found.value
  const planned = await planMigration(place, old, goal)
  if (!planned.ok) return planned
  const { plan, overview, known: first } = planned.value
  const isAsBefore = addresses.amqp.length === 0 && known?.api === api
  const amqp = isAsBefore ? known.amqp : amqpAddresses(old.address, addresses.amqp, overview.amqpPort)
  const obstacles = [...plan.obstacles]
  if (amqp.length === 0) obstacles.push('it has no AMQP port without TLS: name one with --amqp amqps://HOST:5671')
  else if (obstacles.length === 0 && first !== undefined) {
    const problem = await tryLogin(place, amqp, first)
    if (problem !== undefined) obstacles.push(`AMQP: ${problem} (--amqp names another address)`)
  }
  const record = { api, amqp, goal, sinceMs: known?.sinceMs ?? Date.now() }
  return ok({ ...planned.value, plan: { ...plan, obstacles }, old, record, isKnown: known !== undefined })
}

/** With obstacles nothing is changed. `goal`: `there` is the road home. */
export async function startMigration(
  place: Place,
  addresses: MigrationAddresses,
  goal: Side,
): Promise<Result<StartedMigration, string>> {
  const prepared = await prepareMigration(place, addresses, goal)
  if (!prepared.ok) return prepared
  const { plan, document, record, old, carried, isKnown, overview } = prepared.value
  if (plan.obstacles.length > 0) return ok({ plan, goal, queues: 0 })
  const { app } = place
  // First: whatever happens from here on, the migration is known, and can be asked for again.
  if (!(await storeMigration(app, record)).ok) return fail(`${NO_CHANGES}; nothing was changed`)
  // What was changed here since is not to be as it was.
  const isFirst = !isKnown && goal === 'here'
  const imported = await define(place, isFirst ? document : newDefinitions(document, ownDefinitions(app.metadata)))
  if (!imported.ok) return imported
  const ways = wayDefinitions(carried)
  const here = await define(place, ways)
  if (!here.ok) return here
  const there = goal === 'here' ? await old.define(ways) : await giveBack(place, old, overview)
  if (!there.ok) return there
  const set = await setShovels(place, { record, old }, carried)
  if (!set.ok) return set
  return ok({ plan, goal, queues: carriedQueues(app.metadata).length })
}

/** The definitions of a file alone: `defined` counts its queues; null when nothing was done. With obstacles nothing is changed. `vhost`: of a file that names none. */
export async function takeDefinitions(
  place: Place,
  file: JsonObject,
  { vhost, isDryRun }: { readonly vhost: string; readonly isDryRun: boolean },
): Promise<Result<{ readonly plan: MigrationPlan; readonly defined: number | null }, string>> {
  const state = stateOfFile(file, vhost)
  if (state === undefined) return fail('the file has no definitions')
  const { plan, document } = await planDefinitions(place, state)
  if (isDryRun || plan.obstacles.length > 0) return ok({ plan, defined: null })
  const imported = await define(place, document)
  return imported.ok ? ok({ plan, defined: sectionOf(document, 'queues').length }) : imported
}

/** Refused as long as something is left on the side that is given up, unless `isForced`. What is left there stays. */
export async function finishMigration(place: Place, isForced: boolean): Promise<Result<FinishedMigration, string>> {
  const { app } = place
  const record = migrationOf(app.metadata)
  if (record === undefined) return fail('no migration is under way')
  // Numbers of RabbitMQ are seconds old: what is empty twice is empty.
  for (const pauseMs of isForced ? [] : [0, STATISTICS_MS]) {
    await new Promise((wake) => setTimeout(wake, pauseMs))
    const status = await migrationStatus(place)
    if (!status.ok) return fail(`${status.error}\n--force ends it all the same`)
    if (status.value.left.length > 0)
      return fail(`${status.value.left.join('\n')}\n--force ends it all the same; what is left stays where it is`)
  }
  const proof = isForced ? undefined : await verifyMigration(place)
  if (proof?.ok === true && proof.value.missing.length > 0)
    return fail(`${proof.value.missing.join('\n')}\n--force ends it all the same`)
  const queues = carriedQueues(app.metadata).length
  const warnings = await clearWays(place, record)
  if (!warnings.ok) return warnings
  if (!(await storeMigration(app, undefined)).ok) return fail(`${NO_CHANGES}; finish it again`)
  return ok({ goal: record.goal, queues, carried: carriedIn(proof), warnings: warnings.value })
}

function carriedIn(proof: Awaited<ReturnType<typeof verifyMigration>> | undefined): number | null {
  if (proof?.ok !== true || proof.value.missing.length + proof.value.unknown.length > 0) return null
  return proof.value.totals.carried_here + proof.value.totals.carried_there
}

async function define(place: Place, document: JsonObject): Promise<Result<void, string>> {
  const options = { leader: place.node.id, onPassedOver: () => undefined }
  const imported = await importDefinitions(place.app, document, options)
  if (imported.ok) return imported
  const { section, item, error } = imported.error
  const reason = error.kind === 'unavailable' ? error.text : domainErrorText(error).text
  return fail(`${section} ${String(item['name'])}: ${reason}; start it again once that is mended`)
}

/** Those that were named; those without credentials get the ones of the API. */
function amqpAddresses(
  { host, user, password }: ApiAddress,
  given: readonly string[],
  port: number | undefined,
): readonly string[] {
  const credentials = `${encodeURIComponent(user)}:${encodeURIComponent(password)}@`
  if (given.length === 0) return port === undefined ? [] : [`amqp://${credentials}${host}:${port}`]
  return given.map((one) => (one.includes('@') ? one : one.replace(/^(amqps?:\/\/)/, `$1${credentials}`)))
}
