/**
 * What a cluster can do once a feature flag is enabled. Code asks for a capability and never for a flag, because the
 * flag of a release stands for many subjects. A command, queue argument, policy key or exchange type that is only
 * refused without its flag needs no row: its own declaration names the flag.
 */
import { type FeatureFlag, WARREN_0_9 } from '../schema/feature-flags.ts'

interface CapabilityRow {
  readonly flag: FeatureFlag
  /** The behaviour of the cluster until the flag is enabled. */
  readonly without: string
}

/** A release's rows are deleted when its flag becomes required. Those that decide a command move to formats/old-rules.ts. */
const CAPABILITIES = {
  suspendedLinks: {
    flag: WARREN_0_9,
    without: "An import does not store the remote shovels and upstreams of another cluster's export.",
  },
  migratesLinks: {
    flag: WARREN_0_9,
    without: 'A migration refuses shovels and federation links, and creates no user of its own on RabbitMQ.',
  },
} as const satisfies Record<string, CapabilityRow>

export type Capability = keyof typeof CAPABILITIES

/** The name of the feature flag that enables `capability`. */
export function flagFor(capability: Capability): string {
  const { flag }: CapabilityRow = CAPABILITIES[capability]
  return flag.name
}

/** `enabled` is the cluster's `featureFlags`. A cluster never loses a capability. */
export function hasCapability(enabled: ReadonlySet<string>, capability: Capability): boolean {
  return enabled.has(flagFor(capability))
}

/** The first flag that must still be enabled for the `needed` capabilities. */
export function missingFlagFor(enabled: ReadonlySet<string>, ...needed: readonly Capability[]): string | undefined {
  return needed.map(flagFor).find((flag) => !enabled.has(flag))
}

/** True if the member's version has the capability, whether or not the cluster has enabled it. */
export function supportsCapability(
  member: { readonly featureFlags: readonly string[] } | undefined,
  capability: Capability,
): boolean {
  return member?.featureFlags.includes(flagFor(capability)) === true
}
