/** The definitions in a backup: the part that a selection needs, and its import into a cluster with other nodes. */
import type { DefinitionsPart, DefinitionsTarget } from '@warren/backup'
import { fail, ok, type QueueName, stringifyJson, type VhostName } from '@warren/kernel'
import { type Json, listedNodes, type Metadata, type PolicyDefinition, policyOrigin, VHOST_LIMITS } from '@warren/model'
import { OPERATOR_POLICY, PRODUCT_NAME, parseDefinitions } from '../definitions/definition-document.ts'
import { exportedSections } from '../definitions/export-definitions.ts'
import { applyFiles } from '../definitions/import-definitions.ts'
import { ImportTrial } from '../definitions/import-trial.ts'
import { prepareImport } from '../definitions/prepare-import.ts'
import { definitionOf, originField, parseOrigin } from '../imported-policies/imported-policy.ts'
import type { Place } from '../node/node-control.ts'
import type { JsonObject } from '../registry/fields.ts'
import type { BackupSelection } from './backup-selection.ts'

/** In characters. A part is parsed and written in one turn. */
const PART_LENGTH = 262_144
export const CLUSTER_SECTIONS: readonly string[] = ['users', 'permissions', 'topic_permissions', 'global_parameters']

/** The objects are those of this call; they are turned into text as the result is read. */
export function definitionParts(metadata: Metadata, selection: BackupSelection): Iterable<DefinitionsPart> {
  const sections = exportedSections(metadata)
  return (function* () {
    for (const { name, items } of sections) {
      const parts = { early: [] as string[], late: [] as string[] }
      let length = 0
      for (const item of items) {
        if (!matchesFilter(metadata, selection, name, item)) continue
        const text = stringifyJson(item)
        parts[name === 'parameters' && isLink(item) ? 'late' : 'early'].push(text)
        length += text.length
        if (length < PART_LENGTH) continue
        yield* partsOf(name, parts.early.splice(0), parts.late.splice(0))
        length = 0
      }
      yield* partsOf(name, parts.early, parts.late)
    }
  })()
}

function* partsOf(section: string, early: readonly string[], late: readonly string[]): Iterable<DefinitionsPart> {
  const documentOf = (texts: readonly string[]): string =>
    `{"product_name":"${PRODUCT_NAME}","${section}":[${texts.join()}]}`
  if (early.length > 0) yield { text: documentOf(early), followsMessages: false }
  if (late.length > 0) yield { text: documentOf(late), followsMessages: true }
}

/** Whether a parameter is a shovel or belongs to federation. */
export function isLink({ component }: JsonObject): boolean {
  return component !== OPERATOR_POLICY && component !== VHOST_LIMITS
}

function matchesFilter(
  metadata: Metadata,
  { vhosts, isSelected }: BackupSelection,
  section: string,
  item: JsonObject,
): boolean {
  if (vhosts === undefined) return true
  const vhost = String(item[section === 'vhosts' ? 'name' : 'vhost']) as VhostName // Only looked up, like the queue.
  if (CLUSTER_SECTIONS.includes(section) || !vhosts.has(vhost)) return false
  if (isSelected === undefined) return true
  if (section === 'parameters') return !isLink(item)
  if (section !== 'queues' && item['destination_type'] !== 'queue') return true
  const queue = metadata.queue(vhost, String(item[section === 'queues' ? 'name' : 'destination']) as QueueName)
  return queue !== undefined && isSelected(queue)
}

export function definitionsTarget(place: Place, isDryRun: boolean): DefinitionsTarget {
  // A dry run imports nothing, so its later documents need the copy that has the earlier ones.
  const dryRun = isDryRun ? new ImportTrial(place, {}) : undefined
  return {
    async check(documents) {
      const trial = dryRun ?? new ImportTrial(place, {})
      for (const bytes of documents) {
        const parsed = parseDefinitions(bytes)
        if (!parsed.ok) return parsed.error
        const added = await trial.add({ document: parsed.value })
        if (!added.ok) return added.error.text
      }
      return undefined
    },
    async load(bytes) {
      if (dryRun !== undefined) return ok(dryRun.warnings.splice(0)) // `check` has found them.
      const parsed = parseDefinitions(bytes)
      if (!parsed.ok) return fail({ text: parsed.error, mayPass: false })
      const prepared = prepareImport(place.app.metadata, parsed.value, {})
      if (!prepared.ok) return fail({ text: prepared.error, mayPass: false })
      const imported = await applyFiles(place, [{ document: parsed.value, ...prepared.value }])
      if (imported.ok) return ok(imported.value.flat())
      const { text, cause } = imported.error
      return fail({ text, mayPass: cause?.kind === 'unavailable' || cause?.kind === 'outcomeUnknown' })
    },
  }
}

/** A policy that names absent nodes would leave its queues with fewer mirrors than they had. */
export function forMembers({ app }: Place, policy: JsonObject, warn: (text: string) => void): JsonObject {
  const isMember = (node: Json): boolean => [...app.metadata.members()].some(({ name }) => name === node)
  const nodes = listedNodes(definitionOf(policy) as PolicyDefinition) // Checked there.
  const origin = parseOrigin(policy['origin'])
  if (origin === 'invalid') return policy // The import reports it.
  if (nodes === undefined || nodes.every(isMember) || origin?.hasForeignNodes) return policy
  warn(
    `policy '${policy['name']}' in vhost '${policy['vhost']}' names nodes that are not members: its ha-mode acts as exactly ${nodes.length}`,
  )
  return { ...policy, ...originField(policyOrigin(origin?.rabbitmqVersion, true, origin?.keepsClassicQueues)) }
}
