/** Removes the objects that a migration created on both brokers: first its shovels, then their exchanges and queues. */
import { type ExchangeName, fail, ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import type { Place } from '@warren/operations'
import { sectionOf } from '@warren/operations'
import { ownDefinitions } from '../definitions/new-definitions.ts'
import { RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { isMigrationObject, type NamedQueue, UNROUTED } from '../state/migration-exchanges.ts'
import { type MigrationRecord, NO_QUORUM } from '../state/migration-record.ts'
import { keyOf } from '../state/name-key.ts'
import { clearShovels } from './migration-shovels.ts'

const AT_ONCE = 16
const ROUNDS_MAX = 3
/**
 * The deletion order. The queue must outlive the exchanges whose unroutable messages it saves, and a RabbitMQ 3.10
 * queue can crash if it is deleted at the same time as an exchange that it is bound to.
 */
const KINDS = ['exchanges', 'queues'] as const

type MigrationObject = NamedQueue & { readonly kind: (typeof KINDS)[number] }

/** Resolves to a warning for each object that could not be deleted. Such objects are harmless. */
export async function cleanUp(place: Place, record: MigrationRecord): Promise<Result<readonly string[], string>> {
  if (!(await clearShovels(place.app))) return fail(`${NO_QUORUM}; run finish again`)
  return ok([...(await cleanUpWarren(place)), ...(await cleanUpRabbitmq(record))])
}

async function cleanUpWarren({ app }: Place): Promise<readonly string[]> {
  const kept: string[] = []
  for (const { vhost, name } of sectionOf(ownDefinitions(app.metadata), 'exchanges').filter(isMigrationObject)) {
    // The names come from the metadata.
    const place = { vhost: String(vhost) as VhostName, name: String(name) as ExchangeName }
    const outcome = await app.propose({ kind: 'deleteExchange', ...place, ifUnused: false })
    if (!outcome.ok) kept.push(`exchange "${place.name}" was not deleted from Warren: ${outcome.error.kind}`)
  }
  for (const { name: vhost } of app.metadata.vhosts()) {
    const queue = app.metadata.queue(vhost, UNROUTED as QueueName)
    const deleted = queue && (await app.deleteQueue(queue, { ifUnused: false, ifEmpty: true }))
    if (deleted?.ok === false)
      kept.push(`queue "${UNROUTED}" in vhost "${vhost}" was not deleted from Warren: it may hold messages`)
  }
  return kept
}

/**
 * Checks the result in the definitions instead of trusting the responses. RabbitMQ 3.10 reports a queue as deleted even
 * if its process crashed and was restarted, and the response to a successful deletion can be lost.
 */
async function cleanUpRabbitmq({ api }: MigrationRecord): Promise<readonly string[]> {
  const found = RabbitmqApi.at(api)
  if (!found.ok) return [found.error]
  const rabbitmq = found.value
  const refusals = new Map<string, string>()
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
    for (const kind of KINDS)
      await removeAll(
        rabbitmq,
        left.filter((way) => way.kind === kind),
        refusals,
      )
  }
}

/** Records the last error of each object in `refusals`, by `keyOf` kind, vhost and name. */
async function removeAll(
  rabbitmq: RabbitmqApi,
  ways: readonly MigrationObject[],
  refusals: Map<string, string>,
): Promise<void> {
  const remove = async ({ kind, vhost, name }: MigrationObject): Promise<void> => {
    const removed = await rabbitmq.remove(kind, { vhost, name })
    if (!removed.ok) refusals.set(keyOf(kind, vhost, name), removed.error)
  }
  for (let at = 0; at < ways.length; at += AT_ONCE) await Promise.all(ways.slice(at, at + AT_ONCE).map(remove))
}
