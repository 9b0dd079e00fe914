// The product knows this release and the previous one. Only the folders `formats/` know the earlier ones (decision 0120).
import { PREVIOUS_RELEASE, REQUIRED_FLAG_NAMES } from '../../packages/model/src/upgrades/flag-table.ts'

/** Not a part of an IP address, and not the version of a specification. */
const VERSION = /(?<![\d.]|specification )(\d+)\.(\d+)\.\d+(?!\.?\d)|(?<=(?:Warren|release|version) )(0)\.(\d+)\b/g
/** The other old flags have names such as `streams`, which are ordinary words. */
const OLD_FLAG = new RegExp(`'(?:${REQUIRED_FLAG_NAMES.filter((name) => name.includes('_')).join('|')})'`)
/** Without `has`, a quoted name can be a JSON field or a setting. */
const FLAG_CONTEXT = /flag|\.has\(|\.includes\(/i
const [PREVIOUS_MAJOR = 0, PREVIOUS_MINOR = 0] = PREVIOUS_RELEASE.split('.').map(Number)

/** The problems of a file of the product's source. */
export function oldReleaseMentions(file: string, text: string): readonly string[] {
  if (file.includes('/formats/')) return []
  const problems: string[] = []

  for (const [mention, ...groups] of text.matchAll(VERSION)) {
    const [major, minor = 0] = groups.filter((group) => group !== undefined).map(Number)
    // No release has had the minor version 0.
    if (major === PREVIOUS_MAJOR && minor > 0 && minor < PREVIOUS_MINOR)
      problems.push(
        `${file}: mentions ${mention}; only a folder formats/ knows the releases before ${PREVIOUS_RELEASE}`,
      )
  }
  if (text.split('\n').some((line) => OLD_FLAG.test(line) && FLAG_CONTEXT.test(line)))
    problems.push(`${file}: names a required feature flag, which is enabled whenever a node serves`)
  if (!file.startsWith('packages/model/') && text.includes('followsOldRule'))
    problems.push(`${file}: asks for an old rule; only the replay in model and the folders formats/ may`)
  return problems
}
