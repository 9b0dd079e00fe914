/** Takes away what a migration has put on both sides: its shovels first, then the exchanges that they used. */
import { type ExchangeName, fail, ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import { sectionOf } from '../../definitions/definition-document.ts'
import type { Place } from '../../peers/gather.ts'
import { ownDefinitions } from '../definitions/new-definitions.ts'
import type { MigrationRecord } from '../migration-record.ts'
import { OldBroker } from '../rabbitmq/old-broker.ts'
import { clearShovels } from './migration-shovels.ts'
import { isWay, type NamedQueue, UNROUTED } from './way-exchanges.ts'

const AT_ONCE = 16

/** Resolves to what stays, which harms nobody. */
export async function clearWays(place: Place, record: MigrationRecord): Promise<Result<readonly string[], string>> {
  if (!(await clearShovels(place.app))) return fail('the cluster takes no changes now; finish it again')
  return ok([...(await clearHere(place)), ...(await clearThere(record))])
}

async function clearHere({ app }: Place): Promise<readonly string[]> {
  const kept: string[] = []
  for (const { vhost, name } of sectionOf(ownDefinitions(app.metadata), 'exchanges').filter(isWay)) {
    const place = { vhost: String(vhost) as VhostName, name: String(name) as ExchangeName } // Of the metadata itself.
    const outcome = await app.propose({ kind: 'deleteExchange', ...place, ifUnused: false })
    if (!outcome.ok) kept.push(`exchange "${place.name}" stays here: ${outcome.error.kind}`)
  }
  for (const { name: vhost } of app.metadata.vhosts()) {
    const queue = app.metadata.queue(vhost, UNROUTED as QueueName)
    const deleted = queue && (await app.deleteQueue(queue, { ifUnused: false, ifEmpty: true }))
    if (deleted?.ok === false) kept.push(`queue "${UNROUTED}" in vhost "${vhost}" stays here: it may hold messages`)
  }
  return kept
}

async function clearThere({ api }: MigrationRecord): Promise<readonly string[]> {
  const found = OldBroker.at(api)
  if (!found.ok) return [found.error]
  const old = found.value
  const definitions = await old.definitions()
  if (!definitions.ok) return [`what the migration made there stays there: ${definitions.error}`]
  const named = (section: string): readonly NamedQueue[] =>
    sectionOf(definitions.value, section)
      .filter(isWay)
      .map(({ vhost, name }) => ({ vhost: String(vhost), name: String(name) }))
  const kept: string[] = []
  // The queue last: it keeps what the exchanges cannot route.
  for (const kind of ['exchanges', 'queues'] as const) {
    const all = named(kind)
    for (let at = 0; at < all.length; at += AT_ONCE) {
      const outcomes = await Promise.all(all.slice(at, at + AT_ONCE).map((one) => old.remove(kind, one)))
      kept.push(...outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error])))
    }
  }
  return kept
}
