/**
 * The objects of a backup that a restore selects, and their names in the cluster.
 *
 * - Vhosts come without users and permissions. A copy under another name has no shovels or federation upstreams,
 *   because they would take messages from the same sources as the original's.
 * - Queues come with their bindings, the exchanges that route to them, and the policies that match any of these.
 * - A queue under another name has no bindings, so that it does not take part in the routing of the original. The
 *   partitions of a renamed super stream keep those to their own exchange.
 */
import type { QueueAddress } from '@warren/backup'
import { type ExchangeName, fail, ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import {
  COMMIT_QUEUE,
  compilePolicyPattern,
  droppedQueueName,
  isApplicableTo,
  isReservedName,
  type Metadata,
  NAME_BYTES_MAX,
  type PolicyDefinition,
  type PolicyTarget,
  retainedFrom,
  roleOf,
  SCHEDULE_QUEUE,
  servedResource,
} from '@warren/model'
import { OPERATOR_POLICY, type Section } from '../definitions/definition-document.ts'
import { definitionOf, parseOrigin } from '../imported-policies/imported-policy.ts'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import { addressOf, addUpstream, argumentOf, type BackupCatalog, routeOf, sourceOf } from './backup-catalog.ts'
import { CLUSTER_SECTIONS, isLink } from './backup-definitions.ts'
import { type BackupFilters, type BackupSelection, keyOf, selectionOf } from './backup-selection.ts'

export interface RestoreFilters extends BackupFilters {
  readonly toVhost: string | undefined
  readonly toQueue: string | undefined
}

type Warn = (text: string) => void

/** The error is about the options alone, so it is known before the backup is read. */
export function filterProblem({ vhost, vhostPattern, queue, toVhost, toQueue }: RestoreFilters): string | undefined {
  if (toQueue !== undefined && queue === undefined) return '--to-queue needs --queue'
  if (toVhost !== undefined && (vhost ?? queue) === undefined) return '--to-vhost needs --vhost'
  if ((toVhost ?? toQueue) !== undefined && vhostPattern !== undefined)
    return '--vhost-pattern cannot be combined with --to-vhost or --to-queue'
  const isInvalid = (name: string): boolean => !/^\P{Cc}+$/u.test(name) || Buffer.byteLength(name) > NAME_BYTES_MAX
  if ([toVhost, toQueue].some((name) => name !== undefined && isInvalid(name)))
    return `a new name must have 1 to ${NAME_BYTES_MAX} bytes, and no control characters`
  return isReservedName(toQueue ?? '') ? "--to-queue: names that begin with 'amq.' are reserved" : undefined
}

export function restoreSelection(
  metadata: Metadata,
  catalog: BackupCatalog,
  filters: RestoreFilters,
): Result<RestoreSelection, string> {
  const selected = selectionOf(catalog, filters)
  if (!selected.ok) return fail(`${selected.error}. ctl list_backup shows the contents of the backup.`)
  const selection = new RestoreSelection(metadata, catalog, selected.value, filters)
  const problem = selection.renamingProblem()
  return problem === undefined ? ok(selection) : fail(problem)
}

/** Of the policies for the queue's type, the highest priority wins, and then the first name. */
function winningDefinition(queue: JsonObject, policies: readonly JsonObject[]): JsonObject {
  const declared = argumentOf(queue, 'x-queue-type')
  const type = declared === 'quorum' || declared === 'stream' ? declared : 'classic'
  const targets = ['all', 'queues', type === 'stream' ? 'streams' : `${type}_queues`]
  const priorityOf = (policy: JsonObject): number => Number(policy['priority'] ?? 0)

  const ranked = policies
    .filter((policy) => targets.includes(String(policy['apply-to'] ?? 'all')))
    .sort((one, other) => priorityOf(other) - priorityOf(one) || (String(one['name']) < String(other['name']) ? -1 : 1))
  const isApplicable = (policy: JsonObject): boolean => {
    const origin = parseOrigin(policy['origin'])
    // The backup has exported a valid policy.
    const applyTo = String(policy['apply-to'] ?? 'all') as PolicyTarget
    const definition = definitionOf(policy) as PolicyDefinition
    return isApplicableTo(type, { applyTo, definition, origin: origin === 'invalid' ? undefined : origin })
  }
  return definitionOf(ranked.find(isApplicable) ?? {})
}

export class RestoreSelection {
  /** The keys of the target queues. Undefined if whole vhosts are restored. */
  readonly targets: ReadonlySet<string> | undefined
  readonly #metadata: Metadata
  readonly #catalog: BackupCatalog
  readonly #selection: BackupSelection
  readonly #toVhost: VhostName | undefined
  readonly #renaming: { readonly from: string; readonly to: string } | undefined
  /** The selected queues and the keys of their exchanges, by their names in the backup. */
  readonly #queues: readonly QueueAddress[]
  readonly #exchanges = new Set<string>()
  /** The keys of the exchanges that have a binding which is not selected. */
  readonly #partlyBound = new Set<string>()
  /** By the key of a selected queue: the policies whose pattern matches it, without operator policies. */
  readonly #policies = new Map<string, readonly JsonObject[]>()

  constructor(metadata: Metadata, catalog: BackupCatalog, selection: BackupSelection, filters: RestoreFilters) {
    const { queue: from, toQueue: to, toVhost } = filters
    const { vhosts, isSelected } = selection
    this.#metadata = metadata
    this.#catalog = catalog
    this.#selection = selection
    // `filterProblem` has validated the name.
    this.#toVhost = toVhost === undefined || vhosts?.has(toVhost) === true ? undefined : (toVhost as VhostName)
    this.#renaming = from === undefined || to === undefined || from === to ? undefined : { from, to }
    this.#queues = isSelected === undefined ? [] : catalog.queues.filter(isSelected)
    this.targets = isSelected && new Set(this.#queues.map((queue) => keyOf(this.#moved(queue))))
    if (isSelected === undefined) return
    for (const { vhost, name } of this.#queues) {
      const served = servedResource(name)
      if (served?.kind === 'exchange') this.#exchanges.add(keyOf({ vhost, name: served.name }))
    }
    for (const route of catalog.routes) {
      const isKept = this.#renaming === undefined || (route.source === from && route.name !== from)
      if (route.isToQueue && isKept && isSelected(route)) this.#exchanges.add(keyOf(sourceOf(route)))
    }
    if (this.#renaming === undefined) addUpstream(this.#exchanges, catalog.routes)
    for (const route of catalog.routes) {
      const isRestored = route.isToQueue ? isSelected(route) : this.#exchanges.has(keyOf(route))
      if (!isRestored) this.#partlyBound.add(keyOf(sourceOf(route)))
    }
  }

  targetOf(queue: QueueAddress): QueueAddress | undefined {
    const { vhosts, isSelected } = this.#selection
    return (isSelected?.(queue) ?? vhosts?.has(queue.vhost) ?? true) ? this.#moved(queue) : undefined
  }

  renamingProblem(): string | undefined {
    if (this.#renaming === undefined) return undefined
    const { from, to } = this.#renaming
    if (roleOf(from).isInternal || this.#queues.some(({ name }) => servedResource(name)?.kind === 'exchange'))
      return `--to-queue renames only a queue, a stream or a super stream, and '${from}' is none of them`
    const vhost = this.#queues[0] && this.#moved(this.#queues[0]).vhost
    if (vhost === undefined || this.#exchanges.size === 0) return undefined
    const isForeign = [...this.#metadata.bindings(vhost)].some(
      ({ source, destination: { name } }) => source === to && this.targets?.has(keyOf({ vhost, name })) !== true,
    )
    return isForeign ? `exchange '${to}' in vhost '${vhost}' has other bindings. Choose another name.` : undefined
  }

  /** The object under its new names. Undefined if it is not selected. Objects must be passed in the backup's order. */
  select(section: Section, item: JsonObject, warn: Warn): JsonObject | undefined {
    const { vhosts } = this.#selection
    if (vhosts === undefined) return item
    const vhost = String(item[section === 'vhosts' ? 'name' : 'vhost']) as VhostName // Only looked up.
    if (!vhosts.has(vhost)) return undefined
    const to = this.#toVhost ?? vhost
    const isNew = this.#metadata.vhost(to) === undefined
    if (section === 'vhosts') {
      if (isNew) warn(`vhost '${to}' is created without permissions. Grant them with ctl set_permissions.`)
      return isNew || this.targets === undefined ? { ...item, name: to } : undefined
    }
    if (CLUSTER_SECTIONS.includes(section)) return undefined
    if (section === 'parameters' && isLink(item) && to !== vhost && this.targets === undefined) {
      warn(`${item['component']} '${item['name']}' is skipped, because it would compete with that of vhost '${vhost}'`)
      return undefined
    }
    const selected = this.targets === undefined ? item : this.#forQueues(section, item, warn)
    return selected && { ...selected, vhost: to }
  }

  /** Warns about the messages for the selected queues that wait in an exchange or commit queue which is not selected. */
  warnOfWaitingMessages(warn: Warn): void {
    const { vhosts, isSelected } = this.#selection
    for (const queue of isSelected === undefined || this.#renaming !== undefined ? [] : this.#catalog.queues) {
      const { vhost, name } = queue
      if (name === COMMIT_QUEUE && vhosts?.has(vhost) === true && isSelected?.(queue) === false) {
        warn(
          `any staged messages of unfinished commits in vhost '${vhost}' are not restored, because they may be for other queues too. Use --queue ${name} to restore them.`,
        )
      }
      const served = servedResource(name)
      if (served?.kind !== 'exchange' || roleOf(name).isDeletable || isSelected?.(queue) === true) continue
      const isUpstream = name === SCHEDULE_QUEUE ? vhosts?.has(vhost) : this.#exchanges.has(keyOf({ ...served, vhost }))
      if (isUpstream !== true) continue
      warn(
        `the messages that wait in exchange '${served.name}' in vhost '${vhost}' are not restored, because they may be routed to other queues too. Use --queue ${name} to restore them.`,
      )
    }
  }

  #forQueues(section: Section, item: JsonObject, warn: Warn): JsonObject | undefined {
    if (section === 'policies') return this.#matches(item, item, warn) ? item : undefined
    if (section === 'queues') return this.#queue(item, warn)
    if (section === 'exchanges') return this.#exchange(item, warn)
    if (section === 'bindings') return this.#binding(item, warn)
    const { component, value = null } = item
    return component === OPERATOR_POLICY && isJsonObject(value) && this.#matches(item, value, warn) ? item : undefined
  }

  /** `item` has the name and the vhost of a policy, and `rule` has its other fields. */
  #matches(item: JsonObject, rule: JsonObject, warn: Warn): boolean {
    const { vhost, name } = addressOf(item)
    const pattern = compilePolicyPattern(String(rule['pattern']))
    if (!pattern.ok) return false
    const { matches } = pattern.value
    const applyTo = rule['apply-to']
    const queues = this.#queues.filter((queue) => queue.vhost === vhost && applyTo !== 'exchanges')
    const matched = queues.filter((queue) => matches(this.#moved(queue).name))
    if (item['component'] !== OPERATOR_POLICY) {
      for (const key of matched.map(keyOf)) this.#policies.set(key, [...(this.#policies.get(key) ?? []), rule])
    }
    if (matched.length > 0) return true
    if (queues.some((queue) => matches(queue.name)))
      warn(`policy '${name}' matches '${this.#renaming?.from}', but not the new name '${this.#renaming?.to}'`)
    const prefix = keyOf({ vhost, name: '' })
    const isMatched = (key: string): boolean =>
      key.startsWith(prefix) && matches(this.#renamed(key.slice(prefix.length)))
    return (applyTo === 'all' || applyTo === 'exchanges') && [...this.#exchanges].some(isMatched)
  }

  #queue(item: JsonObject, warn: Warn): JsonObject | undefined {
    const queue = addressOf(item)
    const target = this.targetOf(queue)
    if (target === undefined) return undefined
    const definition = winningDefinition(item, this.#policies.get(keyOf(queue)) ?? [])
    const setting = (name: string) => argumentOf(item, `x-${name}`) ?? definition[name]
    const exchange = setting('dead-letter-exchange')
    if (typeof exchange === 'string') {
      const key = exchange === '' ? setting('dead-letter-routing-key') : undefined
      const route = typeof key === 'string' ? `queue '${key}'` : `exchange '${exchange}'`
      const start = `queue '${target.name}' in vhost '${target.vhost}' dead-letters to ${route}`
      const exists =
        typeof key === 'string'
          ? this.#hasQueue({ ...target, name: key as QueueName }) // Only looked up.
          : this.#hasExchange(queue.vhost, exchange)
      if (!exists)
        warn(`${start}, which does not exist and is not selected: expired and rejected messages will be lost`)
      else if (this.#renaming !== undefined) warn(`${start}, as '${queue.name}' does`)
    }
    const { former: _former, ...withoutHistory } = item
    return this.#renaming === undefined ? item : { ...withoutHistory, name: target.name }
  }

  #exchange(item: JsonObject, warn: Warn): JsonObject | undefined {
    const { vhost, name } = addressOf(item)
    if (!this.#exchanges.has(keyOf({ vhost, name }))) return undefined
    const renamed = this.#renamed(name)
    const to = this.#toVhost ?? vhost
    const isNew = this.#metadata.exchange(to, renamed as ExchangeName) === undefined // Only looked up.
    if (isNew && this.#partlyBound.has(keyOf({ vhost, name })))
      warn(`exchange '${renamed}' in vhost '${to}' is created without its bindings to unselected queues`)
    return { ...item, name: renamed }
  }

  #binding(item: JsonObject, warn: Warn): JsonObject | undefined {
    const route = routeOf(item)
    if (!route.isToQueue) return this.#renaming === undefined && this.#exchanges.has(keyOf(route)) ? item : undefined
    const target = this.targetOf(route)
    if (target === undefined) return undefined
    if (this.#exchanges.has(keyOf(sourceOf(route))))
      return { ...item, source: this.#renamed(route.source), destination: target.name }
    warn(`queue '${target.name}' is restored without the bindings of '${route.name}'`)
    return undefined
  }

  #hasQueue(target: QueueAddress): boolean {
    return this.targets?.has(keyOf(target)) === true || this.#metadata.queue(target.vhost, target.name) !== undefined
  }

  /** `vhost` is that of the backup. */
  #hasExchange(vhost: VhostName, name: string): boolean {
    const known = this.#metadata.exchange(this.#toVhost ?? vhost, name as ExchangeName) // Only looked up.
    return name === '' || known !== undefined || this.#exchanges.has(keyOf({ vhost, name }))
  }

  #moved({ vhost, name }: QueueAddress): QueueAddress {
    const source = retainedFrom(name)
    const renamed = this.#renamed(source ?? name) as QueueName // The declaration validates it.
    return { vhost: this.#toVhost ?? vhost, name: source === undefined ? renamed : droppedQueueName(renamed) }
  }

  /** For a selected queue or exchange. The name of a partition usually begins with that of its super stream. */
  #renamed(name: string): string {
    if (this.#renaming === undefined) return name
    const { from, to } = this.#renaming
    return name === from || name.startsWith(`${from}-`) ? to + name.slice(from.length) : `${to}.${name}`
  }
}
