/** All feature flags that this version supports, and those that it requires. */
import { OLD_FLAGS } from '../formats/old-flags.ts'
import type { Command } from '../schema/command.ts'
import { type FeatureFlag, WARREN_0_9 } from '../schema/feature-flags.ts'

/** Oldest first. A flag is never removed or renamed, because clusters have it enabled. */
export const FEATURE_FLAGS: readonly FeatureFlag[] = [...OLD_FLAGS, WARREN_0_9]

export const FEATURE_FLAG_NAMES: readonly string[] = FEATURE_FLAGS.map(({ name }) => name)

/** The oldest release that can be in one cluster with this one. The release procedure moves it. */
export const PREVIOUS_RELEASE = '0.8.0'

/** The flags of `PREVIOUS_RELEASE`. No node serves while one of them is disabled (REQUIRED-1). */
export const REQUIRED_FLAG_NAMES: readonly string[] = FEATURE_FLAG_NAMES.slice(
  0,
  FEATURE_FLAG_NAMES.indexOf(`warren_${PREVIOUS_RELEASE}`) + 1,
)

export function missingRequiredFlags(enabled: ReadonlySet<string>): readonly string[] {
  return REQUIRED_FLAG_NAMES.filter((name) => !enabled.has(name))
}

const FLAG_OF_COMMAND: ReadonlyMap<Command['kind'], string> = new Map(
  FEATURE_FLAGS.flatMap(({ name, commands }) => commands.map((command) => [command, name] as const)),
)

/** As `disabledFlagOf`, but only for the command itself, and not for its queue arguments. */
export function disabledFlagOfFields(command: Command, enabled: ReadonlySet<string>): string | undefined {
  const flag = FLAG_OF_COMMAND.get(command.kind)
  return flag === undefined || enabled.has(flag) ? undefined : flag
}

/** True if a version with the `supported` flags can read commands of this kind. */
export function isReadableWith(kind: Command['kind'], supported: readonly string[]): boolean {
  const flag = FLAG_OF_COMMAND.get(kind)
  return flag === undefined || supported.includes(flag)
}

/** Returns the enabled flags that are not `supported`. */
export function missingFeatureFlags(enabled: Iterable<string>, supported: readonly string[]): readonly string[] {
  return [...enabled].filter((flag) => !supported.includes(flag))
}
