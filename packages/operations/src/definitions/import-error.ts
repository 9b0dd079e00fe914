/** The errors of an import. Each names the file and the object, and says what was applied if anything was. */

import type { Unavailable } from '@warren/cluster'
import { type DomainError, domainErrorText } from '@warren/model'
import { SECTIONS, type Section } from './definition-document.ts'
import type { DefinitionsFile } from './definition-fields.ts'

export interface ImportError {
  readonly text: string
  /** Absent if the object could not be read. */
  readonly cause?: DomainError | Unavailable
}

export type SectionCounts = Map<Section, number>

export function labelled(label: string, cause: string | DomainError | Unavailable): ImportError {
  if (typeof cause === 'string') return { text: `${label}: ${cause.trim()}` }
  if (cause.kind === 'noSuchVhost') return { text: `${label}: virtual host '${cause.vhost}' does not exist`, cause }
  return { text: `${label}: ${cause.kind === 'unavailable' ? cause.text : domainErrorText(cause).text.trim()}`, cause }
}

export function inFile({ name }: DefinitionsFile, text: string): string {
  return name === undefined ? text : `${name}: ${text}`
}

/** A failed object may have been applied: its outcome can be unknown, and it can consist of several commands. */
export function interruptionText(applied: SectionCounts, totals: SectionCounts, failedCount: number): string {
  const counts = countsText(applied, (section, count) => `${count} of ${totals.get(section)}`)
  const failed = failedCount === 1 ? 'This object' : `This object and ${failedCount - 1} more`
  return `The import was interrupted. Applied: ${counts || 'no other object'}. ${failed} may have been applied. Import the definitions again to complete it.`
}

/** `users (2), topic permissions (1)`, in the order of import. Empty if there are no objects. */
export function countsText(
  counts: SectionCounts,
  textOf: (section: Section, count: number) => string = (_section, count) => String(count),
): string {
  const parts = SECTIONS.flatMap((section) => {
    const count = counts.get(section) ?? 0
    return count === 0 ? [] : [`${section.replace('_', ' ')} (${textOf(section, count)})`]
  })
  return parts.join(', ')
}

export function addCount(counts: SectionCounts, section: Section, count: number): void {
  counts.set(section, (counts.get(section) ?? 0) + count)
}
