/**
 * Decides whether an imported shovel or federation upstream starts (decision 0165). A second copy of a link takes the
 * first one's messages, and that of an upstream also deletes the first one's bindings.
 *
 * SUSPEND-3 A link to another broker is suspended if it comes from an export in which it belongs to another cluster or
 * vhost, unless this cluster already has it. A repeated import therefore neither stops nor starts a link.
 * SUSPEND-4 A link that must be suspended is not stored while an older node could run it.
 */
import { parseTrustedJson } from '@warren/kernel'
import {
  type Command,
  flagFor,
  hasCapability,
  type Json,
  LINK_COMPONENTS,
  type Metadata,
  type SetParameter,
  SHOVEL,
  suspendCommand,
  suspensionOf,
  UPSTREAM,
} from '@warren/model'
import { hasNewRemoteEnd, remoteAddressesOf, storedBacklogOf } from '@warren/shovel'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import { RESUME_COMMAND } from '../shovels/resume-links.ts'
import { retiredBrokerOf } from '../shovels/retired-brokers.ts'
import { flagField, type ImportContext, InvalidDefinition } from './definition-fields.ts'

/** An export is recognised as long as one of this many members remains. */
const ORIGIN_NODES_MAX = 7
const MAY_RUN_ELSEWHERE = 'another cluster may run this link'

/** Whether a warning of an import reports a link that was not stored (SUSPEND-4). */
export function reportsSkippedLink(warning: string): boolean {
  return warning.includes(`skipped: ${MAY_RUN_ELSEWHERE}`)
}

/** Adds to an exported link the fields with which an import decides whether it starts. RabbitMQ ignores them. */
export function withLinkState(metadata: Metadata, item: JsonObject): JsonObject {
  const link = { component: String(item['component']), vhost: String(item['vhost']), name: String(item['name']) }
  if (!LINK_COMPONENTS.includes(link.component)) return item
  const isRemote = remoteAddressesOf(link.component, item['value'] ?? null).length > 0
  const discMembers = [...metadata.allMembers()].filter(({ role }) => role === 'disc')
  const nodes = discMembers.map(({ id }) => id).sort()
  return {
    ...item,
    ...(isRemote && { origin: { nodes: nodes.slice(0, ORIGIN_NODES_MAX) } }),
    ...(suspensionOf(metadata, link) !== undefined && { suspended: true }),
  }
}

/** `setting` stores the parameter that `item` defines. */
export function linkCommands(context: ImportContext, item: JsonObject, setting: SetParameter): readonly Command[] {
  if (!LINK_COMPONENTS.includes(setting.component)) return [setting]
  const { metadata } = context.place.app
  const needsSuspension = isSuspendedInFile(context, item, setting) && isNew(context, setting)
  const retired = retiredBrokerOf(metadata, setting)
  if (retired !== undefined)
    context.warn(`it connects to ${retired}, which a migration has retired: change its address`)

  const stored = suspensionOf(metadata, setting)
  if (stored === 'import') context.warn(`still suspended: start it with '${RESUME_COMMAND}'`)
  if (stored !== undefined || !needsSuspension) return [setting]

  if (!hasCapability(metadata.featureFlags, 'suspendedLinks')) {
    const problem = `${MAY_RUN_ELSEWHERE}, and importing it suspended needs the feature flag ${flagFor('suspendedLinks')}. Enable the flag and import again, or add "suspended": false to start the link now`
    if (context.isByOperator === true) throw new InvalidDefinition(problem)
    context.warn(`skipped: ${problem}`) // An error would stop a node in the middle of an upgrade.
    return []
  }
  context.warn(`suspended, because another cluster may run it. Check its addresses. ${startAdvice(metadata, setting)}`)
  return [suspendCommand(setting, 'import'), setting] // SUSPEND-1: the link would run if it came first.
}

/** A shovel from a local exchange does not compete with its original, and misses the publishes that precede its start. */
function startAdvice(metadata: Metadata, link: SetParameter): string {
  const backlog = link.component === SHOVEL ? storedBacklogOf(metadata, link) : undefined
  if (backlog?.localVhost === undefined) return `Once it has stopped there, start it with '${RESUME_COMMAND}'`
  return `Start it with '${RESUME_COMMAND}' before clients publish to its source in this cluster: it misses earlier messages, unless the file has its queue '${backlog.queue}'`
}

function isSuspendedInFile(context: ImportContext, item: JsonObject, setting: SetParameter): boolean {
  const isRemote = remoteAddressesOf(setting.component, parsedValue(setting)).length > 0
  const isOwn = item['vhost'] === setting.vhost && namesMember(context.place.app.metadata, item['origin'])
  return flagField(item, 'suspended', context.isExport === true && isRemote && !isOwn)
}

/** A cluster has no id, and its name is not unique. A member's id is random, and changes in a detached copy. */
function namesMember(metadata: Metadata, origin: Json | undefined): boolean {
  const nodes = isJsonObject(origin) ? origin['nodes'] : undefined
  return Array.isArray(nodes) && [...metadata.allMembers()].some(({ id }) => nodes.includes(id))
}

function isNew({ place, renamesCluster }: ImportContext, setting: SetParameter): boolean {
  const stored = place.app.metadata.parameter(setting)
  // The cluster's name is a part of the name of a federation link's queue on the upstream broker.
  if (stored === undefined || (renamesCluster === true && setting.component === UPSTREAM)) return true
  return hasNewRemoteEnd(setting.component, parsedValue(stored), parsedValue(setting))
}

function parsedValue({ value }: { readonly value: string }): Json {
  return parseTrustedJson(value) as Json // Validated as a shovel or an upstream.
}
