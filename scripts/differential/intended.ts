// The intended differences of each version, and their tie to the version notes.
import { INTENDED_IN_0_4_0 } from './intended/version-0-4.ts'
import { INTENDED_IN_0_5_0 } from './intended/version-0-5.ts'
import { INTENDED_IN_0_6_0 } from './intended/version-0-6.ts'
import { INTENDED_IN_0_7_0 } from './intended/version-0-7.ts'
import type { IntendedDifference } from './intended-difference.ts'

const INTENDED: Readonly<Record<string, readonly IntendedDifference[]>> = {
  '0.4.0': INTENDED_IN_0_4_0,
  '0.5.0': INTENDED_IN_0_5_0,
  '0.6.0': INTENDED_IN_0_6_0,
  '0.7.0': INTENDED_IN_0_7_0,
}

export const VERSION_NOTES = new URL('../../packages/docs/changelog.md', import.meta.url)

/** The differences of the versions after `release`, up to `candidate` or else up to this checkout. */
export function intendedBetween(release: string, candidate: string | undefined): IntendedDifference[] {
  return Object.entries(INTENDED)
    .filter(([version]) => isNewer(version, release) && (candidate === undefined || !isNewer(version, candidate)))
    .flatMap(([, differences]) => differences)
}

export function isNewer(version: string, other: string): boolean {
  return version.localeCompare(other, 'en', { numeric: true }) > 0
}

/** Returns a line for each intended difference whose quotation is not in its own version's section of `page`. */
export function missingNotes(page: string): string[] {
  const sections = page.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1').split(/^## /m)
  return Object.entries(INTENDED).flatMap(([version, differences]) => {
    const section = sections.find((text) => text.startsWith(`${version}\n`)) ?? ''
    return differences
      .filter(({ note }) => !section.includes(note))
      .map(({ note }) => `the notes of ${version} lack: ${note}`)
  })
}
