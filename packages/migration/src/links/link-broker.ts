/** One interface to the shovels and federation upstreams of either broker, so that both directions share their code. */
import { fail, ok, parseTrustedJson, type Result, type VhostName } from '@warren/kernel'
import { type Json, type LinkName, type Metadata, resumeCommand, suspensionOf } from '@warren/model'
import {
  type AppControl,
  componentCommand,
  gatherRows,
  isJsonObject,
  type JsonObject,
  linkBlockage,
  listFederationLinks,
  listShovels,
  migrationShovel,
  type Place,
  type Row,
  withObjects,
} from '@warren/operations'
import { linkSubjectsOf, SHOVEL, UPSTREAM } from '@warren/shovel'
import type { ListedConnection, RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { keyOf } from '../state/migration-exchanges.ts'
import { type MigratedLink, NO_QUORUM, otherSide, type Side, TITLE_OF } from '../state/migration-record.ts'

/** A shovel, or one of the federation links of an upstream. */
interface LinkRun extends LinkName {
  /** The kind and name of the federated exchange or queue. Empty for a shovel. */
  readonly subject: string
  /** Undefined while the link runs. */
  readonly problem: string | undefined
}

export interface LinkBroker {
  readonly side: Side
  readonly title: string
  /** The value of the link's parameter. Undefined if the broker has no such link, or only a suspended one. */
  valueOf(link: LinkName): Promise<Result<JsonObject | undefined, string>>
  /** The links for which `valueOf` has a value, without the migration's own shovels. */
  list(): Promise<Result<readonly LinkName[], string>>
  set(link: MigratedLink): Promise<Result<unknown, string>>
  remove(link: LinkName): Promise<Result<unknown, string>>
  runs(component: string): Promise<Result<readonly LinkRun[], string>>
  /** Whether a link may hold messages that the broker does not accept at present. */
  isBlocking(): Promise<boolean>
  connections(): Promise<Result<readonly ListedConnection[], string>>
}

export interface LinkBrokers {
  readonly source: LinkBroker
  readonly target: LinkBroker
}

export function linkBrokers(place: Place, rabbitmq: RabbitmqApi, goal: Side): LinkBrokers {
  const sides = { here: warrenLinks(place), there: rabbitmqLinks(rabbitmq) }
  return { source: sides[otherSide(goal)], target: sides[goal] }
}

export function linkKey({ component, vhost, name }: LinkName): string {
  return keyOf(component, vhost, name)
}

export function linkTitle({ component, vhost, name }: LinkName): string {
  return `${component === SHOVEL ? 'shovel' : 'federation upstream'} "${name}" in vhost "${vhost}"`
}

export function isLink({ component }: JsonObject): boolean {
  return component === SHOVEL || component === UPSTREAM
}

export function nameOfLink({ component, vhost, name }: JsonObject): LinkName {
  return { component: String(component), vhost: String(vhost), name: String(name) }
}

/** The federation links that an upstream has on Warren. The policies and their exchanges exist on both brokers. */
export function subjectsOf(metadata: Metadata, { component, vhost, name }: LinkName) {
  if (component !== UPSTREAM) return []
  return [...linkSubjectsOf(metadata)].filter((one) => one.vhost === vhost && one.upstream.name === name)
}

/** Why each of `links` does not run on the broker, by `linkKey`. A link that runs has no entry. */
export async function linkProblems(
  metadata: Metadata,
  broker: LinkBroker,
  links: readonly LinkName[],
): Promise<Result<ReadonlyMap<string, string>, string>> {
  const problems = new Map<string, string>()
  for (const [component, some] of Map.groupBy(links, (link) => link.component)) {
    const runs = await broker.runs(component)
    if (!runs.ok) return runs
    const states = new Map(runs.value.map((run) => [keyOf(linkKey(run), run.subject), run]))
    for (const link of some) {
      const subjects = component === SHOVEL ? [''] : subjectsOf(metadata, link).map((one) => keyOf(one.kind, one.name))
      const found = subjects.map((subject) => states.get(keyOf(linkKey(link), subject)) ?? { problem: 'not started' })
      const problem = found.find((run) => run.problem !== undefined)?.problem
      if (problem !== undefined) problems.set(linkKey(link), problem)
    }
  }
  return ok(problems)
}

/** A suspended link stays suspended. */
export async function storeOnWarren(app: AppControl, link: MigratedLink): Promise<Result<unknown, string>> {
  const command = componentCommand(app.metadata, { ...placeOf(link), value: link.here })
  // The text of a validation error may repeat an address with its password.
  if (!command.ok) return fail('its settings are invalid')
  const outcome = await app.propose(command.value)
  return outcome.ok ? outcome : fail(outcome.error.kind === 'unavailable' ? NO_QUORUM : outcome.error.kind)
}

function placeOf({ component, vhost, name }: LinkName): LinkName & { readonly vhost: VhostName } {
  return { component, vhost: vhost as VhostName, name } // The vhost is only looked up, or validated by a command.
}

function warrenLinks(place: Place): LinkBroker {
  const { app } = place
  const problemOf = ({ state, reason }: { readonly state: string; readonly reason: string | null }) =>
    state === 'running' ? undefined : (reason ?? state)
  return {
    side: 'here',
    title: TITLE_OF.here,
    async valueOf(link) {
      const stored = app.metadata.parameter(placeOf(link))
      if (stored === undefined || suspensionOf(app.metadata, link) !== undefined) return ok(undefined)
      return ok(objectIn(parseTrustedJson(stored.value) as Json)) // Checked when it was set.
    },
    async list() {
      const links = [...app.metadata.parameters()].filter(
        (one) => isLink({ component: one.component }) && migrationShovel(one) === undefined,
      )
      return ok(links.filter((link) => suspensionOf(app.metadata, link) === undefined))
    },
    async set(link) {
      const stored = await storeOnWarren(app, link)
      if (!stored.ok || suspensionOf(app.metadata, link) === undefined) return stored
      return (await app.propose(resumeCommand(link))).ok ? stored : fail(NO_QUORUM)
    },
    async remove(link) {
      const outcome = await app.propose({ kind: 'clearParameter', ...placeOf(link) })
      return !outcome.ok && outcome.error.kind === 'unavailable' ? fail(NO_QUORUM) : ok(null)
    },
    async runs(component) {
      if (component === SHOVEL)
        return ok(
          (await listShovels(place)).map((one) => ({ ...one, component, subject: '', problem: problemOf(one) })),
        )
      return ok(
        (await listFederationLinks(place)).map((one) => {
          const subject = keyOf(one.kind, one.name)
          return { component, vhost: one.vhost, name: one.upstream, subject, problem: problemOf(one) }
        }),
      )
    },
    // Publishes for the queues of a stopped node can wait without a nack.
    isBlocking: async () =>
      app.metadata.members().some(({ running }) => !running) ||
      (await listFederationLinks(place)).some((link) => linkBlockage(link) !== undefined),
    async connections() {
      const columns = ['user', 'peer_host', 'vhost', 'client_properties']
      const { rows } = await gatherRows(place, { what: 'connections', columns })
      return ok(
        rows.map((row) => ({
          user: String(row['user']),
          host: String(row['peer_host']),
          vhost: String(row['vhost']),
          name: connectionName(row),
        })),
      )
    },
  }
}

function connectionName({ client_properties: properties }: Row): string {
  const entries = Array.isArray(properties) ? properties : []
  const entry = entries.find((one) => Array.isArray(one) && one[0] === 'connection_name')
  return Array.isArray(entry) ? String(entry[2]) : ''
}

function rabbitmqLinks(rabbitmq: RabbitmqApi): LinkBroker {
  const pathOf = ({ component, vhost, name }: LinkName): readonly string[] => ['parameters', component, vhost, name]
  return {
    side: 'there',
    title: TITLE_OF.there,
    async valueOf(link) {
      const found = await rabbitmq.request('GET', pathOf(link))
      return found.ok ? ok(isJsonObject(found.value) ? objectIn(found.value['value']) : undefined) : found
    },
    async list() {
      const listed = await rabbitmq.objectsAt('parameters')
      return listed.ok ? ok((listed.value ?? []).filter(isLink).map(nameOfLink)) : listed
    },
    async set(link) {
      const set = await rabbitmq.request('PUT', pathOf(link), { value: link.there })
      // RabbitMQ's validation errors repeat addresses with their passwords.
      return set.ok ? set : fail(set.error.replaceAll(/(amqps?:\\?\/\\?\/)[^\s"]*@/g, '$1'))
    },
    remove: (link) => rabbitmq.request('DELETE', pathOf(link)),
    async runs(component) {
      const [path, plugin] = component === SHOVEL ? ['shovels', 'shovel'] : ['federation-links', 'federation']
      const listed = await rabbitmq.objectsAt(path)
      if (!listed.ok) return listed
      if (listed.value === undefined)
        return fail(`RabbitMQ cannot list its links: run rabbitmq-plugins enable rabbitmq_${plugin}_management`)
      return ok(listed.value.map((row) => runOnRabbitmq(component, row)))
    },
    isBlocking: () => rabbitmq.mayWithholdConfirms(),
    connections: () => rabbitmq.connections(),
  }
}

/** A static shovel has no vhost. RabbitMQ's reasons are omitted, because they can contain passwords. */
function runOnRabbitmq(component: string, row: JsonObject): LinkRun {
  const isShovel = component === SHOVEL
  const state = String(row[isShovel ? 'state' : 'status'])
  return {
    component,
    vhost: row['type'] === 'static' ? '' : String(row['vhost']),
    name: String(row[isShovel ? 'name' : 'upstream']),
    subject: isShovel ? '' : keyOf(row['type'], row[String(row['type'])]),
    problem: state === 'running' || state === 'flow' ? undefined : `${state}, see RabbitMQ's log`,
  }
}

/** RabbitMQ writes some objects as lists of pairs. */
export function objectIn(value: Json | undefined): JsonObject {
  const object = withObjects(value ?? null)
  return isJsonObject(object) ? object : {}
}
