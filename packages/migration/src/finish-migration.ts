/** The step `finish` of a migration. */

import { setTimeout as sleep } from 'node:timers/promises'
import { fail, ok, type Result } from '@warren/kernel'
import { type Place, retireCommands } from '@warren/operations'
import { shellWord } from './access-obstacles.ts'
import { clearLosses } from './carrying/missing-messages.ts'
import { cleanUp, keepLinks, manualSteps, removeSourceLinks } from './clean-up.ts'
import { amqpEndpoints, queueCount } from './migrate.ts'
import { migrationStatus } from './migration-status.ts'
import { migrationUsers, removeUser } from './rabbitmq/own-user.ts'
import { RabbitmqApi, STATISTICS_MS } from './rabbitmq/rabbitmq-api.ts'
import {
  type Direction,
  directionOf,
  type MigrationRecord,
  migrationOf,
  NO_MIGRATION,
  NO_QUORUM,
  storeMigration,
} from './state/migration-record.ts'
import { verifyMigration } from './verify-migration.ts'

type FinishedMigration = Direction & {
  readonly queues: number
  /** The number of messages moved, if all are known to have arrived; otherwise null. */
  readonly moved: number | null
  /** The former name of `moved`. */
  readonly carried: number | null
  readonly warnings: readonly string[]
  /** What remains to be done by hand. */
  readonly manual_steps: readonly string[]
}

interface FinishOptions {
  /** Skips every check. */
  readonly isForced: boolean
  /** Accepts that the delayed messages on RabbitMQ's other nodes cannot be counted. All other checks still apply. */
  readonly ignoresUncountedDelayed: boolean
}

const FORCE_HINT = '--force finishes the migration anyway and leaves the remaining messages where they are'
const UNCOUNTED_HINT = 'if messages_delayed is 0 on every node, --ignore-uncounted-delayed skips only this check'

/** Fails while the source broker has messages, clients or links, unless `isForced`. */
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
  const queues = queueCount(place, record)
  const steps = manualSteps(app.metadata, record)
  const found = RabbitmqApi.at(record.api)
  const rabbitmq = found.ok ? found.value : undefined
  const linkSteps =
    isForced || rabbitmq === undefined
      ? await keepLinks(place, record)
      : ok(await removeSourceLinks(place, rabbitmq, record))
  if (!linkSteps.ok) return linkSteps
  const warnings = await cleanUp(place, record)
  if (!warnings.ok) return warnings
  const users = rabbitmq && (await leaveRabbitmq(place, rabbitmq, record))
  // A repeated finish needs the user, and is possible until the record is deleted.
  if (!(await storeMigration(app, undefined)).ok) return fail(`${NO_QUORUM}; run finish again`)
  const userSteps = rabbitmq === undefined ? [] : await removeOwnUser(rabbitmq, record, users)
  await clearLosses(app)
  const unverified = unknown.map((text) => `could not verify ${text}`)
  return ok({
    ...directionOf(record.goal),
    queues,
    moved: carriedIn(proof),
    carried: carriedIn(proof),
    warnings: [...unverified, ...warnings.value],
    manual_steps: [...linkSteps.value, ...userSteps, ...steps],
  })
}

/** Marks a replaced RabbitMQ as retired. Resolves to its users with a migration's name, or undefined if it is down. */
async function leaveRabbitmq(
  { app }: Place,
  rabbitmq: RabbitmqApi,
  record: MigrationRecord,
): Promise<readonly string[] | undefined> {
  const overview = await rabbitmq.overview()
  const endpoints =
    record.goal === 'here' ? amqpEndpoints(record, rabbitmq, overview.ok ? overview.value : undefined) : []
  for (const command of retireCommands(endpoints)) await app.propose(command)
  return overview.ok ? migrationUsers(rabbitmq) : undefined
}

/**
 * Deletes the migration's user, and returns the steps that remain. An interrupted `start` or `finish` may have left a
 * user behind, but that user could also belong to another cluster's migration.
 */
async function removeOwnUser(
  rabbitmq: RabbitmqApi,
  { hasOwnUser }: MigrationRecord,
  users: readonly string[] | undefined,
): Promise<readonly string[]> {
  const { user } = rabbitmq.address
  const others = (users ?? [])
    .filter((name) => name !== user)
    .map(
      (name) =>
        `Delete the user of an interrupted migration from RabbitMQ, unless another cluster is migrating: rabbitmqctl delete_user ${shellWord(name)}`,
    )
  if (hasOwnUser !== true || (users !== undefined && (await removeUser(rabbitmq, user)).ok)) return others
  return [`Delete the migration's user from RabbitMQ: rabbitmqctl delete_user ${user}`, ...others]
}

function carriedIn(proof: Awaited<ReturnType<typeof verifyMigration>> | undefined): number | null {
  if (proof?.ok !== true || proof.value.missing.length > 0) return null
  // Uncounted delayed messages were never moved, so they do not affect the count of moved messages.
  if (proof.value.unknown.length > proof.value.uncounted_delayed.length) return null
  return proof.value.totals.moved_to_warren + proof.value.totals.moved_to_rabbitmq
}
