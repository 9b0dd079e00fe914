/** Plans a restore: the queues that it selects, their names, and the definitions that it may import. */

import type { BackupOutline, RestorePlan } from '@warren/backup'
import { fail, ITEM_US, ok, type Result, stringifyJson } from '@warren/kernel'
import { PRODUCT_NAME, parseDefinitions, SECTIONS, sectionOf } from '../definitions/definition-document.ts'
import { inSlices } from '../node/activity.ts'
import type { Place } from '../node/node-control.ts'
import type { JsonObject } from '../registry/fields.ts'
import { backupCatalog } from './backup-catalog.ts'
import { forMembers } from './backup-definitions.ts'
import { RestoreConflicts } from './restore-conflicts.ts'
import { type RestoreFilters, restoreSelection } from './restore-selection.ts'

export type PlannedRestore = RestorePlan & Pick<RestoreConflicts, 'created' | 'createdUsers'>

export async function planRestore(
  place: Place,
  outline: BackupOutline,
  options: RestoreFilters & { readonly mayOverwrite: boolean },
): Promise<Result<PlannedRestore, string>> {
  const catalog = await backupCatalog(outline)
  if (!catalog.ok) return malformed(catalog.error)
  const selected = restoreSelection(place.app.metadata, catalog.value, options)
  if (!selected.ok) return selected
  const selection = selected.value
  const conflicts = new RestoreConflicts(place, { ...outline, ...options, targets: selection.targets })
  let isFirst = true
  return ok({
    created: conflicts.created,
    createdUsers: conflicts.createdUsers,
    targetOf: (queue) => selection.targetOf(queue),
    async filter(bytes, warn) {
      const document = parseDefinitions(bytes)
      if (!document.ok) return malformed(document.error)
      if (isFirst) selection.warnOfWaitingMessages(warn)
      isFirst = false

      const sections: Record<string, JsonObject[]> = {}
      const slices = inSlices()
      await slices.next() // Parsing the document has taken a slice.
      for (const section of SECTIONS) {
        const items: JsonObject[] = []
        for (const original of sectionOf(document.value, section)) {
          // A policy is previewed against all queues, so each gets a slice of its own.
          if (slices.isUsedUp || section === 'policies') await slices.next()
          slices.charge(ITEM_US.definition)
          const renamed = selection.select(section, original, warn)
          const item = renamed && section === 'policies' ? forMembers(place, renamed, warn) : renamed
          if (item !== undefined && (await conflicts.admits(section, item, warn))) items.push(item)
        }
        sections[section] = items
      }
      return ok(Buffer.from(stringifyJson({ product_name: PRODUCT_NAME, ...sections })))
    },
  })
}

function malformed(reason: string): Result<never, string> {
  return fail(`the definitions in the backup are malformed: ${reason}`)
}
