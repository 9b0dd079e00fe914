/**
 * Decides which definitions of a backup are imported into a cluster that may have newer ones. An object that exists
 * stays as it is, unless the operator has asked to overwrite it. Either way a difference gets a warning.
 */
import type { BackupOutline } from '@warren/backup'
import type { PolicyName, QueueName, UserName, VhostName } from '@warren/kernel'
import {
  type Command,
  type Metadata,
  MQTT_SESSION_PREFIX,
  type PreviewedQueue,
  REMOVING_POLICY_KEYS,
  retainedFrom,
  type SetOperatorPolicy,
  type SetPolicy,
} from '@warren/model'
import { commandsFor } from '../definitions/commands-for.ts'
import { definitionLabel, OPERATOR_POLICY, type Section } from '../definitions/definition-document.ts'
import { vhostDefinition } from '../definitions/export-definitions.ts'
import type { Place } from '../node/node-control.ts'
import type { JsonObject } from '../registry/fields.ts'
import { vhostFacts } from '../vhosts/vhost-settings.ts'
import { addressOf, addUpstream, routeOf, sourceOf } from './backup-catalog.ts'
import { keyOf } from './backup-selection.ts'

const GUEST = 'guest' as UserName
const EXCHANGE_KEY = /^(?:alternate-exchange|federation-)/

interface ConflictRules extends Pick<BackupOutline, 'hasSessionOwner'> {
  readonly mayOverwrite: boolean
  /** The keys of the only queues that may be affected. Undefined if whole vhosts are restored. */
  readonly targets: ReadonlySet<string> | undefined
}

export class RestoreConflicts {
  /** By section: the number of objects that the cluster lacks. */
  readonly created: Record<string, number> = {}
  /** Each may have been deleted on purpose, so the operator sees their names. */
  readonly createdUsers: string[] = []
  readonly #place: Place
  readonly #rules: ConflictRules
  readonly #sessionsInUse = new Map<string, boolean>()
  /** By vhost: the keys of the exchanges that route to a queue which is not a target. */
  readonly #sharedExchanges = new Map<string, ReadonlySet<string>>()

  constructor(place: Place, rules: ConflictRules) {
    this.#place = place
    this.#rules = rules
  }

  async admits(section: Section, item: JsonObject, warn: (text: string) => void): Promise<boolean> {
    const { metadata } = this.#place.app
    const read = commandsFor(this.#place, section, item, { isCopy: true })
    if (!read.ok) return true // The import reports the error.
    const changes = read.value.commands.filter(
      (command) => metadata.evaluate(command)?.ok !== true && !this.#isSamePassword(command),
    )
    const [first] = changes
    if (first === undefined) return true
    const exists = isPresent(metadata, section, item)
    const conflict = exists ? `the cluster has ${differenceOf(changes)}` : await this.#sideEffectOf(first, item)
    const isImported = conflict === undefined || this.#rules.mayOverwrite || (exists && this.#isInitial(section, item))
    const label = definitionLabel(section, item, 0)
    const is = section.endsWith('permissions') ? 'are' : 'is'
    if (conflict !== undefined && isImported)
      warn(`${label} ${is} ${exists ? 'replaced' : 'restored'}, although ${conflict}`)
    if (!isImported) warn(`${label} ${is} not restored, because ${conflict}. --overwrite-definitions overrides this.`)
    if (isImported && !exists) {
      this.created[section] = (this.created[section] ?? 0) + 1
      if (first.kind === 'addUser') this.createdUsers.push(first.name)
      // Skipping them would leave an interrupted restore without them.
      if (first.kind === 'setPermissions' && metadata.user(first.user) && metadata.vhost(first.vhost))
        warn(`${label} are restored, although the user exists and has none there`)
    }
    return isImported
  }

  /** Each hash has its own salt, so only a password that the node knows can be compared. */
  #isSamePassword(command: Command): boolean {
    if (command.kind !== 'changePassword') return false
    const { app, node } = this.#place
    const current = app.metadata.user(command.name)?.passwordHash ?? ''
    return node.isDefaultPassword(current) && node.isDefaultPassword(command.passwordHash)
  }

  /**
   * Whether the object is as the first start of a cluster creates it. Keeping `guest` with its well-known password and
   * full permissions would make a rebuilt cluster less secure than the original.
   */
  #isInitial(section: Section, item: JsonObject): boolean {
    const { app, node } = this.#place
    if (section === 'vhosts') return item['name'] === '/' && isBare(app.metadata)
    const guest = app.metadata.user(GUEST)
    if (guest?.tags.join() !== 'administrator' || !node.verifyPassword(guest.passwordHash, GUEST)) return false
    if (section === 'users') return item['name'] === GUEST
    if (section !== 'permissions' || item['user'] !== GUEST) return false
    const { configure, write, read } = app.metadata.permission(GUEST, addressOf(item).vhost) ?? {}
    return [configure, write, read].every((pattern) => pattern === '.*')
  }

  /** How a missing object would change one that exists. */
  async #sideEffectOf(command: Command, item: JsonObject): Promise<string | undefined> {
    if (command.kind === 'setPolicy' || command.kind === 'setOperatorPolicy') return this.#policyEffect(command)
    if (command.kind !== 'bind') return undefined
    const route = routeOf(item)
    if (route.isToQueue) {
      const isInUse = await this.#isSessionInUse(route.vhost, route.name)
      return isInUse ? 'the MQTT client has connected since, and has its own subscriptions' : undefined
    }
    return this.#sharedIn(route.vhost).has(keyOf(route)) ? 'it routes messages to unselected queues' : undefined
  }

  #policyEffect(command: SetPolicy | SetOperatorPolicy): string | undefined {
    const { targets } = this.#rules
    const preview = this.#place.app.metadata.previewPolicy(command)
    if (!preview.ok) return undefined
    const { policy, queues, exchanges } = preview.value
    const isOther = ({ before: { vhost, name } }: PreviewedQueue): boolean =>
      targets?.has(keyOf({ vhost, name: retainedFrom(name) ?? name })) === false
    const other = queues.find(isOther)
    if (other !== undefined) return `it applies to the unselected queue '${other.before.name}'`
    const field = command.kind === 'setPolicy' ? 'policy' : 'operatorPolicy'
    const displaced = [...queues.map(({ before }) => before[field]), ...exchanges.map(({ before }) => before.policy)]
    const displacedName = displaced.find((name) => name !== undefined)
    if (displacedName !== undefined) return `it takes precedence over policy '${displacedName}'`
    const limited = REMOVING_POLICY_KEYS.some((key) => key in policy.definition) ? queues[0] : undefined
    if (limited !== undefined) return `it can remove messages from the existing queue '${limited.before.name}'`
    const isRouting = targets !== undefined && Object.keys(policy.definition).some((key) => EXCHANGE_KEY.test(key))
    const exchange = isRouting ? exchanges[0] : undefined
    return exchange && `it applies to the existing exchange '${exchange.before.name}'`
  }

  /** A session that only an interrupted restore has declared still needs its subscriptions. */
  async #isSessionInUse(vhost: VhostName, queue: QueueName): Promise<boolean> {
    if (!queue.startsWith(MQTT_SESSION_PREFIX)) return false
    const name = queue.replace(/qos0$/, 'qos1') as QueueName // Only looked up.
    const record = this.#place.app.metadata.queue(vhost, name)
    if (record === undefined) return false
    const isInUse = this.#sessionsInUse.get(keyOf(record)) ?? (await this.#rules.hasSessionOwner(record))
    this.#sessionsInUse.set(keyOf(record), isInUse)
    return isInUse
  }

  #sharedIn(vhost: VhostName): ReadonlySet<string> {
    const { targets } = this.#rules
    const known = targets === undefined ? new Set<string>() : this.#sharedExchanges.get(vhost)
    if (known !== undefined) return known
    const routes = Array.from(this.#place.app.metadata.bindings(vhost), ({ source, destination }) =>
      routeOf({ vhost, source, destination: destination.name, destination_type: destination.kind }),
    )
    const toOthers = routes.filter((route) => route.isToQueue && targets?.has(keyOf(route)) === false)
    const shared = addUpstream(new Set(toOthers.map((route) => keyOf(sourceOf(route)))), routes)
    this.#sharedExchanges.set(vhost, shared)
    return shared
  }
}

/** An existing queue, exchange or binding is never changed, so it does not get here. The names are only looked up. */
function isPresent(metadata: Metadata, section: Section, item: JsonObject): boolean {
  const { vhost, name } = addressOf(item) as { vhost: VhostName; name: string }
  const user = String(item['user']) as UserName
  switch (section) {
    case 'users':
      return metadata.user(name as UserName) !== undefined
    case 'vhosts':
      return metadata.vhost(name as VhostName) !== undefined
    case 'permissions':
      return metadata.permission(user, vhost) !== undefined
    case 'topic_permissions':
      return [...metadata.topicPermissions()].some(
        (each) => each.user === user && each.vhost === vhost && each.exchange === item['exchange'],
      )
    case 'policies':
      return metadata.policy(vhost, name as PolicyName) !== undefined
    case 'parameters':
      return item['component'] === OPERATOR_POLICY
        ? [...metadata.operatorPolicies(vhost)].some((policy) => policy.name === name)
        : metadata.parameter({ component: String(item['component']), vhost, name }) !== undefined
    case 'global_parameters':
      return metadata.parameter({ component: '', vhost: '', name }) !== undefined
    default:
      return false
  }
}

function differenceOf(changes: readonly Command[]): string {
  const isPassword = changes.some(({ kind }) => kind === 'changePassword')
  return isPassword ? 'another password hash' : 'other settings'
}

/** Whether the default vhost has no settings of its own. */
function isBare(metadata: Metadata): boolean {
  const [vhost] = vhostFacts(
    metadata,
    [...metadata.vhosts()].filter(({ name }) => name === '/'),
  )
  return vhost !== undefined && Object.keys(vhostDefinition(vhost)).length === 1
}
